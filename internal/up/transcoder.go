package up

import (
	"context"
	"strings"

	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
	"github.com/moqmesh/moqmesh/transcode"
)

func (p *layout) transcode() plan.Layers {
	fixed, _ := p.service(plan.TranscodePart)
	fixed["connect.token_file"], fixed["session_log.file"] = p.folder.Path(state.ClusterToken), p.usageLog(plan.TranscodePart)
	return plan.Layers{fixed, p.Transcode, plan.Values{}}
}

// findFFmpeg takes the transcoder out of a server's layout unless its ffmpeg works.
func (p *layout) findFFmpeg(ctx context.Context) {
	if p.member != nil {
		return
	}
	_, content, _ := exampleServer(p.Settings, p.folder)[plan.TranscodePart].File(plan.TranscodePart) // load has validated it
	for _, problem := range transcode.Settings().CheckFile(ctx, content) {
		if strings.HasPrefix(problem.Key, "ffmpeg.") {
			p.noTranscoder = plan.TranscodePart + "." + problem.Key + ": " + problem.Text
		}
	}
}
