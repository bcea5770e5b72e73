package bench

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// The load generators.
const ownGenerator, otherGenerator = "fanout", "moq-load"

const (
	loadReports = 500 * time.Millisecond // between two reports of moq-load
	loadLongest = 30 * time.Second       // until all its viewers have frames
)

// moqLoad measures the relay under moq-load.
func (c *comparison) moqLoad(ctx context.Context, r *running, at cell) (result *FanoutResult, err error) {
	err = c.withStage(ctx, r, at.load, func(ctx context.Context, s stage) (err error) {
		result, err = c.moqLoadOn(ctx, s, at)
		return err
	})
	return result, err
}

func (c *comparison) moqLoadOn(ctx context.Context, s stage, at cell) (*FanoutResult, error) {
	ctx, stop := context.WithCancel(ctx)
	g, ctx := errgroup.WithContext(ctx)
	defer func() { stop(); _ = g.Wait() }() // an early end is the cause of ctx
	start := func(addr, name string, read func(io.Reader) error, more ...string) {
		cmd := c.moqLoadCommand(ctx, addr, at, name, more...)
		g.Go(func() error { return runReading(cmd, read) })
	}
	pairs, watched := at.load.Broadcasts > 0, at.load.subscriptions()/at.load.Viewers
	// The sessions of a process share a socket, and would share its path. They also pick from the same broadcasts.
	logs, each := make([]loadLog, 1), at.load.Viewers
	if at.load.Paths || pairs {
		logs, each = make([]loadLog, at.load.Viewers), 1
	}
	served := newCountdown(len(logs))
	var name string
	for i := range logs {
		if i == 0 || pairs {
			name = fmt.Sprintf("second-%d", time.Now().UnixNano())
			start(s.publisher, name, new(loadLog).read, "--connections", "1", "--broadcasts", strconv.Itoa(watched), "--subscribe", "0")
		}
		if pairs { // a publisher's frames are due from its start, so this spreads them as connectPairs does
			if err := timing.Sleep(ctx, at.load.due(1)/time.Duration(len(logs))); err != nil {
				return nil, err
			}
		}
		logs[i].viewers, logs[i].served = each*watched, served.tick
		start(s.viewers, name, logs[i].read, "--connections", strconv.Itoa(each), "--broadcasts", "0", "--subscribe", strconv.Itoa(watched), "--startup", c.cfg.Ramp.String())
	}
	select {
	case <-served.zero:
	case <-time.After(loadLongest):
		return nil, fmt.Errorf("moq-load: not all viewers have frames after %v", loadLongest)
	case <-ctx.Done():
	}
	if err := timing.Sleep(ctx, max(c.cfg.Warmup, loadReports)); err != nil {
		return nil, err
	}
	m, from := newMeters(s.pid, s.ingestPID), time.Now()
	if err := m.begin(); err != nil {
		return nil, err
	}
	if err := timing.Sleep(ctx, max(c.cfg.Window, 3*loadReports)); err != nil {
		return nil, err
	}
	used, err := m.end()
	if err != nil {
		return nil, err
	}
	var windows [][]loadLine
	for i := range logs {
		windows = append(windows, logs[i].since(from))
	}
	return judgeLines(windows, at, *used.relay)
}

// runReading runs a program that should not end, and hands its output to read.
func runReading(cmd *exec.Cmd, read func(io.Reader) error) error {
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that it closes its sessions
	p, out, err := launch.StartPiped("the generator", cmd)
	if err != nil {
		return err
	}
	if err = read(out); err != nil {
		p.Kill()
	}
	<-p.Exited
	return p.Explain(errors.Join(errors.New("it ended too early"), err, p.Err, out.Close()))
}

func (c *comparison) moqLoadCommand(ctx context.Context, addr string, at cell, name string, more ...string) *exec.Cmd {
	load := at.load
	args := append([]string{
		"--client-connect", urlOf(at.scheme, addr), "--client-tls-disable-verify", "--client-version", at.protocol,
		"--name", name, "--fps", strconv.FormatFloat(load.Rate, 'g', -1, 64), "--report", loadReports.String(), "--output", "/dev/stdout",
		"--frame-size", strconv.Itoa(load.FrameBytes), "--group-size", strconv.Itoa(load.GroupFrames - 1),
	}, more...)
	if load.Paths && load.Broadcasts > 0 { // the link shares its processors, and would look congested while dozens of processes take their turns
		return launch.Pinned(ctx, c.cfg.LoadCPUs, "nice", append([]string{"-n", "19", c.cfg.secondProgram()}, args...)...)
	}
	return launch.Pinned(ctx, c.cfg.LoadCPUs, c.cfg.secondProgram(), args...)
}

// loadLine is what moq-load writes at each report: counts since its start, and the latency
// of the frames since the last report.
type loadLine struct {
	At            int64  `json:"timestamp_ms"`
	Subscriptions int    `json:"subscriptions"`
	Frames        uint64 `json:"frames_recv"`
	Lost          int64  `json:"frames_lost"` // falls when a group turns out to be late, even below 0
	Latency       struct {
		P50 float64 `json:"p50"`
		P99 float64 `json:"p99"`
	} `json:"latency_ms"`
}

// loadLog keeps the reports of one process.
type loadLog struct {
	viewers int
	served  func() // called when all have subscribed and frames come; can be nil

	mu    sync.Mutex
	lines []loadLine
}

func (l *loadLog) read(lines io.Reader) error {
	scan := bufio.NewScanner(lines)
	for scan.Scan() {
		var line loadLine
		if err := json.Unmarshal(scan.Bytes(), &line); err != nil {
			return fmt.Errorf("read a report: %w", err)
		}
		l.mu.Lock()
		l.lines = append(l.lines, line)
		l.mu.Unlock()
		if l.served != nil && line.Subscriptions >= l.viewers && line.Frames > 0 {
			l.served()
			l.served = nil
		}
	}
	return scan.Err()
}

func (l *loadLog) since(from time.Time) (lines []loadLine) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, line := range l.lines {
		if line.At >= from.UnixMilli() {
			lines = append(lines, line)
		}
	}
	return lines
}

// judgeLines makes a result of what each process reported while the relay was read. Their reports do not fall on the
// ends of that span, so the relay's share of a core is divided by the rate of frames. Latencies are medians of reports.
func judgeLines(windows [][]loadLine, at cell, relay Usage) (*FanoutResult, error) {
	r := &FanoutResult{Version: at.protocol, Load: at.load, Relay: &relay}
	var rate float64
	var p50s, p99s []float64
	for _, lines := range windows {
		if len(lines) < 2 || lines[len(lines)-1].Frames <= lines[0].Frames || lines[len(lines)-1].At <= lines[0].At {
			return nil, errors.New("moq-load: no frames came")
		}
		first, last := lines[0], lines[len(lines)-1]
		r.Delivered += last.Frames - first.Frames
		r.Expected += last.Frames - first.Frames + uint64(max(last.Lost-first.Lost, 0))
		rate += float64(last.Frames-first.Frames) * 1000 / float64(last.At-first.At)
		for _, line := range lines[1:] {
			if line.Latency.P50 > 0 {
				p50s, p99s = append(p50s, line.Latency.P50*1000), append(p99s, line.Latency.P99*1000)
			}
		}
	}
	r.Share, r.FrameCPU = float64(r.Delivered)/float64(r.Expected), relay.Share()*1e6/rate
	r.Latency = Quantiles{P50: int64(spreadOf(p50s).Median), P99: int64(spreadOf(p99s).Median)}
	return r, nil
}
