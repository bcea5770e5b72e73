package server

import (
	"context"
	"fmt"
	"log/slog"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
)

// SandboxMode says what to do if ffmpeg cannot be fully isolated.
type SandboxMode string

const (
	sandboxAuto    SandboxMode = "auto"
	sandboxRequire SandboxMode = "require"
	sandboxOff     SandboxMode = "off"
)

// Choices lists the modes.
func (SandboxMode) Choices() []string {
	return []string{string(sandboxAuto), string(sandboxRequire), string(sandboxOff)}
}

const (
	sandboxKey  = "ffmpeg.sandbox"
	sandboxCure = "see the section on the sandbox in docs/tasks/transcoding.md"

	noToneMap   = "ffmpeg cannot tone-map, so HDR gets no renditions, and pale thumbnails"
	toneMapCure = "install an ffmpeg with the filter zscale, such as Debian's"
)

// exposures say what ffmpeg can do without each mechanism.
var exposures = map[sandbox.Mechanism]string{
	sandbox.Landlock:     "ffmpeg can read this user's files, including keys",
	sandbox.Seccomp:      "ffmpeg can reach the network and this user's other processes",
	sandbox.NoPrivileges: "ffmpeg keeps the transcoder's privileges",
	sandbox.Nice:         "ffmpeg competes with relays for the CPU",
	sandbox.OOMScore:     "the kernel may kill other programs before ffmpeg when memory runs out",
}

// confined is an ffmpeg that has been tried, and what its sandbox lacks.
type confined struct {
	ffmpeg.Program
	lacking    ffmpeg.Lacking
	toneMapErr error // why it cannot convert HDR
}

// program returns ffmpeg with the sandbox that the settings ask for.
func (c Config) program() ffmpeg.Program {
	f := c.FFmpeg
	policy := sandbox.Policy{Mechanisms: sandbox.All, Allow: f.Allow, Memory: int64(c.Limits.Memory)}
	if f.Sandbox == sandboxOff {
		policy.Mechanisms = sandbox.Priority
	}
	return ffmpeg.Program{Path: f.Path, Encoder: f.Encoder, Options: strings.Fields(f.Options), Filter: f.Filter, Sandbox: policy}
}

// tryFFmpeg finds the strictest sandbox in which ffmpeg encodes, and reports the settings that keep the transcoder from starting.
func (c Config) tryFFmpeg(ctx context.Context) (_ confined, found config.Problems) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if _, err := exec.LookPath(c.FFmpeg.Path); err != nil {
		found.Add("ffmpeg.path", fmt.Errorf("%q is not a program on this machine: install ffmpeg, or give its path", c.FFmpeg.Path))
		return confined{}, found
	}
	program, lacking, err := c.program().Confine(ctx)
	if err != nil {
		found.Add(failingKey(ctx, program), err)
		return confined{}, found
	}
	for _, m := range sandbox.Isolation {
		found.AddIf(c.FFmpeg.Sandbox == sandboxRequire && lacking[m] != nil, sandboxKey,
			"without %s, %s (%v); if you trust all publishers, set this to %q", m, exposures[m], lacking[m], sandboxAuto)
	}
	toneMapErr := program.CheckToneMap(ctx)
	program.NoToneMap = toneMapErr != nil
	return confined{program, lacking, toneMapErr}, found
}

// failingKey returns the setting that makes a program fail.
func failingKey(ctx context.Context, p ffmpeg.Program) string {
	if len(p.Options) > 0 {
		p.Options = nil
		if p.Check(ctx) == nil {
			return "ffmpeg.options"
		}
	}
	if p.Filter != "" {
		p.Filter = ""
		if p.Check(ctx) == nil {
			return "ffmpeg.filter"
		}
	}
	return "ffmpeg.encoder"
}

// gap describes a mechanism that is not in force: the consequence, and the reason.
type gap struct {
	mechanism        sandbox.Mechanism
	exposure, reason string
}

func (c confined) gaps() (gaps []gap) {
	for _, m := range slices.DeleteFunc(slices.Clone(sandbox.All), c.Sandbox.Has) {
		reason := sandboxKey + " is off"
		if err := c.lacking[m]; err != nil {
			reason = err.Error()
		}
		gaps = append(gaps, gap{m, exposures[m], reason})
	}
	return gaps
}

// warnings returns the gaps, and the lack of tone mapping, as problems that do not keep the transcoder from starting.
func (c confined) warnings() (found config.Problems) {
	for _, g := range c.gaps() {
		text := fmt.Sprintf("without %s, %s (%s)", g.mechanism, g.exposure, g.reason)
		found = append(found, config.Problem{Key: sandboxKey, Text: text, Later: sandboxCure})
	}
	if c.NoToneMap {
		found = append(found, config.Problem{Key: "ffmpeg.path", Text: fmt.Sprintf("%s (%v)", noToneMap, c.toneMapErr), Later: toneMapCure})
	}
	return found
}

// report logs which mechanisms are in force, and warns about each of the others and about the lack of tone mapping.
func (c confined) report(log *slog.Logger) {
	log.Info("ffmpeg sandbox", "mechanisms", c.Sandbox.Mechanisms)
	for _, g := range c.gaps() {
		log.Warn("the sandbox is incomplete: "+g.exposure, "mechanisms", g.mechanism, "reason", g.reason, "cure", sandboxCure)
	}
	if c.NoToneMap {
		log.Warn(noToneMap, "err", c.toneMapErr, "cure", toneMapCure)
	}
}
