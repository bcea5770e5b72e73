package up

import (
	"context"
	"strings"

	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/transcode"
)

// findFFmpeg takes the transcoder out of a server's layout unless its ffmpeg works. It returns what the sandbox of a working
// ffmpeg lacks.
func (p *layout) findFFmpeg(ctx context.Context) (warnings []string) {
	if p.member != nil {
		return nil
	}
	p.noTranscoder, warnings = tryFFmpeg(ctx, exampleServer(p.Settings, p.folder)[plan.TranscodePart])
	return warnings
}

// FFmpegProblem returns why a transcoder with valid settings cannot use its ffmpeg; "" = it can.
func FFmpegProblem(ctx context.Context, transcoder plan.Layers) (reason string) {
	reason, _ = tryFFmpeg(ctx, transcoder)
	return reason
}

func tryFFmpeg(ctx context.Context, transcoder plan.Layers) (reason string, warnings []string) {
	_, content, _ := transcoder.File(plan.TranscodePart) // valid settings always encode
	for _, problem := range transcode.Settings().CheckFile(ctx, content) {
		text := plan.TranscodePart + "." + problem.Key + ": " + problem.Text
		switch {
		case !strings.HasPrefix(problem.Key, "ffmpeg."):
		case problem.Later != "":
			warnings = append(warnings, text+"; "+problem.Later)
		default:
			reason = text
		}
	}
	return reason, warnings
}
