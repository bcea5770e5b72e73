//go:build e2e && linux

package diagnosis

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq/client"
)

const (
	subject = "alice"
	// reportInterval is that of hls.js and Shaka Player in the manual's examples.
	reportInterval = 10 * time.Second
	retryDelay     = 100 * time.Millisecond
)

// viewer plays the stream at the last relay of a route, and reports in CMCD if the plan says so.
type viewer struct {
	route  *route
	token  string
	screen *screen
	leave  func()
}

func startViewer(t *testing.T, r *route) *viewer {
	v := &viewer{route: r, token: r.token(t, "viewer", subject), screen: &screen{buffer: r.plan.buffer}}
	name := "cam"
	if r.plan.transcoded {
		name = transcoded.Path(name)
	}
	ctx, cancel := context.WithCancel(t.Context())
	url := fmt.Sprintf("https://%s/%s?jwt=%s", r.networks[len(r.networks)-1].Addr(), r.Scope, v.token)
	options := &client.Options{TLS: &tls.Config{InsecureSkipVerify: true}, MaxAge: 2 * time.Second}
	session, err := client.Connect(t.Context(), url, options, name)
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	v.leave = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		session.Close()
	})
	t.Cleanup(v.leave)
	running.Go(func() { v.follow(ctx, session, name) })
	running.Go(func() { v.display(ctx, t) })
	return v
}

// follow reads the first rendition of the newest catalog, through any change of publisher.
func (v *viewer) follow(ctx context.Context, session *client.Subscriber, name string) {
	var reading sync.WaitGroup
	defer reading.Wait()
	current, stop := "", func() {}
	for ctx.Err() == nil {
		for frame, err := range session.Subscribe(ctx, name, catalog.HangTrack) {
			all := catalog.Documents{Hang: frame.Payload}.Renditions()
			if err != nil || len(all) == 0 || all[0].Name == current {
				continue
			}
			stop()
			trackCtx, cancel := context.WithCancel(ctx)
			current, stop = all[0].Name, cancel
			reading.Go(func() { v.read(trackCtx, session, name, all[0].Name) })
		}
		_ = timing.Sleep(ctx, retryDelay) // the loop ends with ctx
	}
	stop()
}

func (v *viewer) read(ctx context.Context, session *client.Subscriber, name, track string) {
	for ctx.Err() == nil {
		for frame, err := range session.Subscribe(ctx, name, track) {
			if err == nil {
				v.screen.receive(time.Now(), time.Duration(float64(frame.Timestamp)/float64(frame.Timescale)*float64(time.Second)))
			}
		}
		_ = timing.Sleep(ctx, retryDelay) // the loop ends with ctx
	}
}

// display refreshes the screen, and reports when its state changes, at intervals, and at the end.
func (v *viewer) display(ctx context.Context, t *testing.T) {
	reports := make(chan string, 1000)
	var posting sync.WaitGroup
	defer posting.Wait()
	defer close(reports)
	posting.Go(func() {
		for line := range reports {
			v.post(t, line)
		}
	})
	number, state, due := 0, "s", time.Now().Add(reportInterval)
	report := func(event string, c counts) {
		number++
		reports <- fmt.Sprintf(`bl=(%d),bsa=(%d),bsda=(%d),dfa=%d,e=%s,sf=o,sid="seed-%d",sn=%d,sta=%s,ts=%d,v=2`,
			c.buffered.Round(100*time.Millisecond).Milliseconds(), c.freezes, c.allFrozen().Milliseconds(), c.dropped,
			event, v.route.plan.seed, number, state, time.Now().UnixMilli())
	}
	report("ps", counts{})
	for timing.Sleep(ctx, refreshInterval) == nil {
		now := time.Now()
		v.screen.show(now)
		c := v.screen.read()
		if next := stateOf(c); next != state {
			state = next
			report("ps", c)
		} else if now.After(due) {
			due = now.Add(reportInterval)
			report("t", c)
		}
	}
	state = "q"
	report("ps", v.screen.read())
}

// stateOf returns the CMCD state of a screen: starting, rebuffering or playing.
func stateOf(c counts) string {
	switch {
	case c.frames == 0:
		return "s"
	case c.freezing > 0:
		return "r"
	}
	return "p"
}

func (v *viewer) post(t *testing.T, line string) {
	if !v.route.plan.reports {
		return
	}
	request, err := http.NewRequest(http.MethodPost, v.route.API+"/v1/play/"+v.route.stream+"/reports", strings.NewReader(line+"\n"))
	if err != nil {
		t.Error(err)
		return
	}
	request.Header.Set("Authorization", "Bearer "+v.token)
	request.Header.Set("Content-Type", "application/cmcd")
	response, err := v.route.Client.Do(request)
	if err != nil {
		t.Error(err)
		return
	}
	defer response.Body.Close()
	if response.StatusCode >= 300 {
		t.Errorf("the report %s got the status %d", line, response.StatusCode)
	}
}
