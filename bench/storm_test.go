package bench

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quic-go/quic-go"
	"golang.org/x/sync/errgroup"

	"github.com/moqmesh/moqmesh/internal/test/testquic"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/session/moqlite"
	"github.com/moqmesh/moqmesh/moq/transport"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

func TestJudgeFailure(t *testing.T) {
	postponed := &quic.TransportError{Remote: true, ErrorCode: quic.ConnectionRefused, ErrorMessage: "full; retry-ms=8000"}
	for _, c := range []struct {
		err      error
		failures int
		kind     string
		wait     time.Duration
	}{
		{&session.CloseError{Remote: true, Code: codeFull, Reason: "full; retry-ms=8000"}, 1, "full", 10 * time.Second},
		{&session.CloseError{Remote: true, Code: codeFull}, 9, "full", 2500 * time.Millisecond},
		{&session.CloseError{Remote: true, Code: 17}, 1, "code 17", time.Second},
		{&quic.TransportError{ErrorCode: quic.ConnectionRefused}, 2, "refused", 2 * time.Second},
		{postponed, 2, "refused", 10 * time.Second},
		{&quic.HandshakeTimeoutError{}, 3, "timeout", 4 * time.Second},
		{&transport.StatusError{Status: 503}, 4, "HTTP 503", 5 * time.Second},
		{errors.New("no socket"), 99, "other", 5 * time.Second},
	} {
		if kind, wait := judgeFailure(fmt.Errorf("dial: %w", c.err), c.failures, false, 1); kind != c.kind || wait != c.wait {
			t.Errorf("%v as failure %d: %q and %v, want %q and %v", c.err, c.failures, kind, wait, c.kind, c.wait)
		}
	}
	if _, wait := judgeFailure(postponed, 2, true, 1); wait != 2*time.Second {
		t.Errorf("a browser waits %v after a refused handshake, want its own 2s", wait)
	}
}

// TestAudienceCounts: frames are lost in the middle and at the end, and one that was cached is not late.
func TestAudienceCounts(t *testing.T) {
	a := newAudience(HoldConfig{Sessions: 3})
	got := func(viewer int, number uint64, at time.Duration) {
		due := a.began.Add(time.Duration(number) * time.Second)
		a.got(&a.seats[viewer], stamp{number, time.Duration(due.UnixNano())}, a.began.Add(at*time.Millisecond))
	}
	got(0, 1, 1900)
	got(0, 2, 2010)
	got(1, 2, 2500)
	got(0, 4, 4070)
	c := a.upTo(5)
	if c.In != 2 || c.Half != 2500*time.Millisecond || c.All != 0 || c.Frames != 4 || c.Lost != 3 || c.Worst != 70*time.Millisecond {
		t.Errorf("%+v, want 2 in, half after 2.5 s, 4 frames, 3 lost, 70 ms at worst", c)
	}
	if lost := a.arrivals().Lost; lost != 1 {
		t.Errorf("%d lost in the middle, want 1", lost)
	}
}

// TestArriveTriesAgain: viewers whom a relay refuses at first all get in.
func TestArriveTriesAgain(t *testing.T) {
	t.Parallel()
	origin := moq.NewOrigin(session.RandomID(), moq.NewCache(0))
	var sessions atomic.Int64
	addr := testquic.Serve(t, []string{lite.V05.ALPN()}, func(ctx context.Context, in *transport.Incoming) {
		if sessions.Add(1) <= 3 {
			in.Conn.Close(codeFull, "full; retry-ms=100")
		} else if s, err := moqlite.Handshake(ctx, in.Conn, session.Config{Server: true, Version: lite.V05, Setup: lite.Setup{Hop: origin.ID()}}); err == nil {
			_ = s.Run(ctx, session.Access{Origin: origin})
		}
	})
	b := moq.NewBroadcast(origin.Cache(), nil)
	track, err := newTrack(b)
	if err != nil {
		t.Fatal(err)
	}
	origin.Publish("live", b)
	ctx, stop := context.WithCancel(t.Context())
	var g errgroup.Group
	defer func() { stop(); _ = g.Wait() }()
	p := &endless{publisher: publisher{load: Load{Rate: 20, FrameBytes: 100, GroupFrames: 1}, track: track}}
	g.Go(func() error { return p.run(ctx) })
	var last Arrivals
	err = Arrive(ctx, HoldConfig{URL: urlOf("moqt", addr.String()), Dial: insecure(), Protocol: "moq-lite-05", Sessions: 4, Watch: "live"}, func(a Arrivals) {
		if last = a; a.All > 0 {
			stop()
		}
	})
	if err != nil || last.In != 4 || last.Attempts < 7 {
		t.Errorf("%+v, %v; want 4 in after at least 7 attempts", last, err)
	}
}

func TestStormTable(t *testing.T) {
	r := StormReport{Rounds: []StormRound{
		{Crowd: Arrivals{In: 10, All: 2 * time.Second, Failures: map[string]int{"full": 4}}},
		{Crowd: Arrivals{In: 10, All: 3 * time.Second}},
		{Crowd: Arrivals{In: 7}, Generator: 0.99},
	}, Baseline: []StormRound{{Crowd: Arrivals{All: time.Second}}, {Crowd: Arrivals{All: 2 * time.Second}}}}
	for _, want := range []string{"| ratio of the two | 1.75 (1.50–2.00) |", "| got in | 10 (7–10) |", "| all are in after, s | 3.0 (2.0–never) |", "| failed: full | 0 (0–4) |", "nearly all of a core"} {
		if !strings.Contains(r.Table(), want) {
			t.Errorf("no %q in\n%s", want, r.Table())
		}
	}
}
