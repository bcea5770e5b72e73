package benchcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/moqmesh/moqmesh/bench"
	"github.com/moqmesh/moqmesh/internal/cli"
)

const benchSoakAbout = `Fills a relay with idle sessions and viewers, and stops some of the viewers now and
then (SIGSTOP). The others must not notice: it exits with status 1 if they lose a frame,
or an idle session ends. Reports their latency while the first are stopped and while
they are not, and the memory that a session takes. Uses the moqmesh-relay beside this
program, or a running one on this machine, and trusts every certificate.
`

// benchSoakMain is "moqmesh bench soak".
func benchSoakMain(ctx context.Context, args []string, std cli.Streams) int {
	defer collectLate(loadMemory)()
	return cli.Report(std, "moqmesh bench soak", benchSoak(ctx, args, std))
}

func benchSoak(ctx context.Context, args []string, std cli.Streams) error {
	cfg, protocols, out := bench.SoakConfig{Progress: std.Err}, []string(nil), ""
	f := cli.NewFlags("moqmesh bench soak", "", benchSoakAbout)
	f.StringVar(&cfg.URL, "relay", "", "`URL` of a running relay (default: start the one beside this program)")
	f.IntVar(&cfg.PID, "pid", 0, "process `ID` of that relay, to measure its CPU and memory")
	f.StringVar(&cfg.Scheme, "scheme", "moqt", "`SCHEME` of the URL of a relay that is started: moqt or https")
	f.StringVar(&cfg.RelayCPUs, "relay-cpus", "", "`PROCESSORS` for a relay that is started, as taskset takes them (default any)")
	f.Var(cli.ListFlag(&protocols, ""), "protocol", "`VERSION` to speak (default moq-lite-05)")
	f.IntVar(&cfg.Load.Viewers, "viewers", 900, "`NUMBER` of viewers that always watch")
	f.IntVar(&cfg.Stopped, "stopped", 100, "`NUMBER` of viewers that are stopped now and then")
	f.IntVar(&cfg.Idle, "idle", 5000, "`NUMBER` of sessions that do nothing")
	f.Float64Var(&cfg.Load.Rate, "rate", 5, "`FRAMES` a second")
	f.SizeVar(&cfg.Load.FrameBytes, "frame-size", 300, "`BYTES` of a frame's payload")
	f.IntVar(&cfg.Load.GroupFrames, "group-size", 1, "`FRAMES` in a group")
	f.IntVar(&cfg.Stops, "stops", 4, "`NUMBER` of times that viewers are stopped")
	f.DurationVar(&cfg.Phase, "phase", 4*time.Second, "`TIME` for which they are stopped, then catch up, then run")
	f.IntVar(&cfg.Pace, "pace", 100, "`SESSIONS` to connect per second")
	f.StringVar(&out, "out", "", "`FOLDER` for the result (default: only print it)")
	if _, err := f.ParseArgs(args, 0); err != nil {
		return err
	}
	var err error
	if cfg.Protocol, err = oneProtocol(f, protocols); err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cfg.Hold = []string{self, "bench", "hold"}
	if cfg.URL == "" {
		cfg.Relay = ourRelay(self)
	}
	if err := cfg.Check(); err != nil {
		return f.UsageErrorf("%w", err)
	}
	return soakAndWrite(ctx, cfg, out, std)
}

// ourRelay is the one that lies beside this program.
func ourRelay(self string) bench.Relay {
	return relayIn(filepath.Dir(self), bench.OurConfig)
}

// soakAndWrite keeps the result also when it is bad.
func soakAndWrite(ctx context.Context, cfg bench.SoakConfig, out string, std cli.Streams) error {
	result, err := bench.Soak(ctx, cfg)
	if err != nil {
		return err
	}
	fmt.Fprint(std.Out, result.Table())
	if out != "" {
		return errors.Join(result.Err(), writeReport(result.Write, out, std))
	}
	return result.Err()
}
