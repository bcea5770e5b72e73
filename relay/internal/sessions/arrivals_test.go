package sessions

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/relay/conf"
)

// What makes the relay doubt that UDP reaches it.
func TestOnlyWebSocketSessions(t *testing.T) {
	var (
		ws   = Ingress{"http", "websocket"}
		quic = Ingress{"quic", "quic"}
		wt   = Ingress{"quic", "webtransport"}
	)
	type step struct {
		minute int
		record Ingress // none: look
		warned bool
	}
	look := Ingress{}
	for name, steps := range map[string][]step{
		"nobody comes":           {{0, look, false}, {60, look, false}},
		"UDP only":               {{0, quic, false}, {60, look, false}},
		"one WebSocket":          {{0, ws, false}, {9, look, false}, {10, look, true}, {11, look, false}},
		"many WebSockets":        {{0, ws, false}, {5, ws, false}, {10, look, true}, {20, ws, false}, {60, look, false}},
		"QUIC in between":        {{0, ws, false}, {9, quic, false}, {15, look, false}, {60, look, false}},
		"WebTransport":           {{0, ws, false}, {1, wt, false}, {11, look, false}},
		"again after UDP":        {{0, ws, false}, {10, look, true}, {11, quic, false}, {12, ws, false}, {21, look, false}, {22, look, true}},
		"UDP long before":        {{0, quic, false}, {30, ws, false}, {39, look, false}, {40, look, true}},
		"late first of them all": {{100, ws, false}, {101, look, false}},
	} {
		a := newArrivals(new(conf.Default()))
		began := time.Unix(1_800_000_000, 0)
		for _, s := range steps {
			now := began.Add(time.Duration(s.minute) * time.Minute)
			if s.record != look {
				a.record(now, s.record)
			} else if got := a.onlyWebSocket(now); got != s.warned {
				t.Errorf("%s: warned %v after %d minutes, want %v", name, got, s.minute, s.warned)
			}
		}
	}
}

func TestWarnsInTheLog(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log, a := new(testlog.Log), newArrivals(new(conf.Default()))
		var linked atomic.Bool // since before the first WebSocket
		linked.Store(true)
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() {
			defer close(done)
			a.Watch(ctx, slog.New(slog.NewTextHandler(log, nil)), "[::]:443", linked.Load)
		}()
		a.record(time.Now(), Ingress{"http", "websocket"})
		time.Sleep(time.Hour)
		if log.String() != "" {
			t.Errorf("warned while a relay is linked over UDP:\n%s", log)
		}
		linked.Store(false)
		time.Sleep(time.Hour)
		stop()
		<-done
		if got := strings.Count(log.String(), "level=WARN"); got != 1 || !strings.Contains(log.String(), "addr=[::]:443") {
			t.Errorf("%d warnings, want one that names the address:\n%s", got, log)
		}
	})
}
