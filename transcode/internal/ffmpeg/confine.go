package ffmpeg

import (
	"context"
	"fmt"

	"github.com/moqmesh/moqmesh/transcode/internal/sandbox"
)

// Lacking says, for each mechanism that a sandbox does without, why it does.
type Lacking map[sandbox.Mechanism]error

// concessions are the mechanisms to do without if ffmpeg fails in its sandbox, the smallest loss first. The first entry
// repeats the attempt, so that one chance failure does not weaken the sandbox for good.
var concessions = [][]sandbox.Mechanism{
	nil,
	{sandbox.NoPrivileges},
	{sandbox.Seccomp},
	{sandbox.Landlock},
	{sandbox.Landlock, sandbox.Seccomp},
}

// Confine returns the program with as much of its sandbox as the host has and the program works in. The error is that of
// [Program.Check] if the program does not even work without isolation.
func (p Program) Confine(ctx context.Context) (Program, Lacking, error) {
	lacking := Lacking{}
	if p.Check(ctx) == nil {
		return p, lacking, nil
	}
	for _, m := range p.Sandbox.Mechanisms {
		if err := sandbox.Probe(ctx, m); err != nil {
			lacking[m] = fmt.Errorf("not available on this host: %w", err)
			p = p.without(m)
		}
	}
	working := p.without(sandbox.Isolation...)
	if err := working.Check(ctx); err != nil {
		return working, lacking, err
	}
	var confined error // the failure with all that the host has
	for _, dropped := range concessions {
		err := p.without(dropped...).Check(ctx)
		if err == nil {
			working = p.without(dropped...)
			break
		}
		if confined == nil {
			confined = err
		}
	}
	for _, m := range p.Sandbox.Without(working.Sandbox.Mechanisms...).Mechanisms {
		lacking[m] = fmt.Errorf("ffmpeg fails with it: %w", confined)
	}
	return working, lacking, context.Cause(ctx) // an attempt that was cut short proves nothing
}

func (p Program) without(unwanted ...sandbox.Mechanism) Program {
	p.Sandbox = p.Sandbox.Without(unwanted...)
	return p
}
