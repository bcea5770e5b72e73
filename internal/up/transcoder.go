package up

import (
	"context"
	"strings"

	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/transcode"
)

func (p *plan) transcode() layers {
	fixed, _ := p.service(transcodePart)
	fixed["connect.token_file"], fixed["session_log.file"] = p.folder.Path(state.ClusterToken), p.usageLog(transcodePart)
	return layers{fixed, p.Transcode, values{}}
}

// findFFmpeg takes the transcoder out of a server's plan unless its ffmpeg works.
func (p *plan) findFFmpeg(ctx context.Context) {
	if p.member != nil {
		return
	}
	_, content, _ := exampleServer(p.Settings, p.folder)[transcodePart].file(transcodePart) // load has validated it
	for _, problem := range transcode.Settings().CheckFile(ctx, content) {
		if strings.HasPrefix(problem.Key, "ffmpeg.") {
			p.noTranscoder = transcodePart + "." + problem.Key + ": " + problem.Text
		}
	}
}
