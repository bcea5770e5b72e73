package up

import (
	"context"
	"strings"

	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/transcode"
)

// findFFmpeg takes the transcoder out of a server's layout unless its ffmpeg works.
func (p *layout) findFFmpeg(ctx context.Context) {
	if p.member != nil {
		return
	}
	p.noTranscoder = FFmpegProblem(ctx, exampleServer(p.Settings, p.folder)[plan.TranscodePart])
}

// FFmpegProblem returns why a transcoder with valid settings cannot use its ffmpeg; "" = it can.
func FFmpegProblem(ctx context.Context, transcoder plan.Layers) (reason string) {
	_, content, _ := transcoder.File(plan.TranscodePart) // valid settings always encode
	for _, problem := range transcode.Settings().CheckFile(ctx, content) {
		if strings.HasPrefix(problem.Key, "ffmpeg.") {
			reason = plan.TranscodePart + "." + problem.Key + ": " + problem.Text
		}
	}
	return reason
}
