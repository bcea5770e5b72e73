package bench

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// FirstFrame is how long our client waited from its first packet to its first frame.
type FirstFrame struct {
	Relay      string  `json:"relay"`
	Scheme     string  `json:"scheme"`
	RoundTrips float64 `json:"round_trips"`
}

// IdleMemory is what our relay holds for an idle session after collecting garbage, in bytes.
type IdleMemory struct {
	Relay  string  `json:"relay"`
	Scheme string  `json:"scheme"`
	Heap   float64 `json:"heap_bytes"`
	Stacks float64 `json:"stack_bytes"`
}

// firstFrameRTT is long enough for processor time not to count.
const firstFrameRTT = 100 * time.Millisecond

// insecure trusts the relays that a benchmark starts.
func insecure() transport.DialConfig {
	return transport.DialConfig{TLS: &tls.Config{InsecureSkipVerify: true}}
}

// sessions measures what it takes to begin a session, and to keep one.
func (c *comparison) sessions(ctx context.Context, round int, relays []*running) error {
	for _, scheme := range c.cfg.Schemes {
		for _, r := range relays {
			if c.cfg.FirstFrame {
				took, err := firstFrame(ctx, r.addr, scheme, firstFrameRTT)
				if err != nil {
					return fmt.Errorf("first frame over %s on %s: %w", scheme, r.Name, err)
				}
				f := FirstFrame{r.Name, scheme, float64(took) / float64(firstFrameRTT)}
				c.report.FirstFrames = append(c.report.FirstFrames, f)
				_, _ = fmt.Fprintf(c.cfg.Progress, "%d first-frame %-5s %-20s %.1f round trips\n", round, scheme, r.Name, f.RoundTrips)
			}
			if c.cfg.Idle > 0 && r.ours() {
				m, err := c.idle(ctx, r.Relay, scheme)
				if err != nil {
					return fmt.Errorf("idle sessions over %s on %s: %w", scheme, r.Name, err)
				}
				c.report.Idle = append(c.report.Idle, m)
				_, _ = fmt.Fprintf(c.cfg.Progress, "%d idle %-5s %-20s %.0f kB\n", round, scheme, r.Name, (m.Heap+m.Stacks)/1000)
			}
		}
	}
	return nil
}

// firstFrame joins a running broadcast over a path, as a program does with client.Subscribe.
func firstFrame(ctx context.Context, addr, scheme string, rtt time.Duration) (took time.Duration, err error) {
	ctx, stop := context.WithTimeout(ctx, time.Minute)
	g, ctx := errgroup.WithContext(ctx)
	defer func() { stop(); err = errors.Join(err, g.Wait()) }()
	name, opts := newPath(), &client.Options{TLS: insecure().TLS}
	p, err := client.Publish(ctx, urlOf("moqt", addr), name, opts)
	if err != nil {
		return 0, err
	}
	track := p.Track(trackName)
	g.Go(func() error {
		for range timing.Ticks(ctx, 10*time.Millisecond) {
			_, _ = track.Write([]byte("frame")) // if it fails, no frame comes
		}
		_ = p.Close() // its session has ended with ctx
		return nil
	})
	far, err := openAccess(ctx, g, "127.0.0.1", addr, shapeOf(viewerMbps, rtt))
	if err != nil {
		return 0, err
	}
	for _, at := range []string{addr, far} { // the first shows that the broadcast is there
		began := time.Now()
		err = errors.New("the track ended without a frame")
		for _, failed := range client.Subscribe(ctx, urlOf(scheme, at), name, trackName, opts) {
			took, err = time.Since(began), failed
			break
		}
		if err != nil {
			return 0, err
		}
	}
	return took, nil
}

// idle opens sessions on a fresh relay, and asks its profiler what it holds.
func (c *comparison) idle(ctx context.Context, r Relay, scheme string) (m IdleMemory, err error) {
	internal, err := ports.Free("127.0.0.1", 1)
	if err != nil {
		return m, err
	}
	r.args = []string{"--internal-listen", internal[0]}
	one := comparison{cfg: CompareConfig{Relays: []Relay{r}, RelayCPUs: c.cfg.RelayCPUs}}
	err = one.withRelays(ctx, func(up []*running) error {
		before, err := memoryOf(ctx, internal[0])
		if err != nil {
			return err
		}
		holding, stop := context.WithCancel(ctx)
		defer stop()
		var readErr error
		hold := HoldConfig{URL: up[0].url(scheme), Dial: insecure(), Protocol: c.cfg.Protocols[0], Sessions: c.cfg.Idle}
		_, err = Hold(holding, hold, func(Held) {
			defer stop()
			if readErr = timing.Sleep(ctx, time.Second); readErr == nil { // the last sessions finish their setup
				m, readErr = memoryOf(ctx, internal[0])
			}
		})
		n := float64(c.cfg.Idle)
		m = IdleMemory{r.Name, scheme, (m.Heap - before.Heap) / n, (m.Stacks - before.Stacks) / n}
		return errors.Join(err, readErr)
	})
	return m, err
}

// memStats finds the live heap and the stacks in use in the text of a heap profile.
var memStats = regexp.MustCompile(`(?s)\n# HeapAlloc = (\d+)\n.*\n# Stack = (\d+) /`)

// memoryOf reads a whole relay after two collections, since pools are emptied by the second.
func memoryOf(ctx context.Context, internal string) (m IdleMemory, err error) {
	var text []byte
	for range 2 {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+internal+"/debug/pprof/heap?gc=1&debug=1", nil)
		if err != nil {
			return m, err
		}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			return m, err
		}
		text, err = io.ReadAll(io.LimitReader(resp.Body, 64<<20))
		if err = errors.Join(err, resp.Body.Close()); err != nil {
			return m, err
		}
	}
	found := memStats.FindSubmatch(text)
	if found == nil {
		return m, errors.New("the relay's heap profile has no statistics")
	}
	m.Heap, _ = strconv.ParseFloat(string(found[1]), 64) // digits
	m.Stacks, _ = strconv.ParseFloat(string(found[2]), 64)
	return m, nil
}

func (r *Report) firstFrames(b *strings.Builder) {
	if len(r.FirstFrames) == 0 {
		return
	}
	b.WriteString("\n## First frame of the Go client\n\n| scheme | relay | round trips |\n|---|---|---|\n")
	for _, scheme := range r.Schemes {
		for _, a := range r.Relays {
			var trips []float64
			for _, f := range r.FirstFrames {
				if f.Relay == a.Name && f.Scheme == scheme {
					trips = append(trips, f.RoundTrips)
				}
			}
			fmt.Fprintf(b, "| %s | %s | %s |\n", scheme, a.Name, spreadOf(trips).known("%.1f"))
		}
	}
}

func (r *Report) idle(b *strings.Builder) {
	if len(r.Idle) == 0 {
		return
	}
	b.WriteString("\n## An idle session\n\n| scheme | relay | kB | of which stacks |\n|---|---|---|---|\n")
	for _, scheme := range r.Schemes {
		for _, a := range r.Relays {
			var all, stacks []float64
			for _, m := range r.Idle {
				if m.Relay == a.Name && m.Scheme == scheme {
					all, stacks = append(all, (m.Heap+m.Stacks)/1000), append(stacks, m.Stacks/1000)
				}
			}
			if len(all) > 0 {
				fmt.Fprintf(b, "| %s | %s | %s | %s |\n", scheme, a.Name, spreadOf(all).format("%.0f"), spreadOf(stacks).format("%.0f"))
			}
		}
	}
}
