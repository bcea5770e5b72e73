package ingest

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	srt "github.com/datarhei/gosrt"
	"github.com/datarhei/gosrt/packet"

	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/media"
)

// TestSRTDrift: eight hours on a line with 200 ms of jitter, and a stall of 20 s each quarter of an hour.
func TestSRTDrift(t *testing.T) {
	for _, tc := range []struct {
		ppm  time.Duration
		want media.Warning
		at   time.Duration // when the drift passes its limit
	}{
		{0, media.Warning{}, 0},
		{-20, warnSlowClock, 50 * time.Minute},
		{20, warnFastClock, 25_000 * time.Second},
	} {
		var got warnedList
		var first time.Duration
		r, rnd, p := &srtReader{to: &got, latency: 120 * time.Millisecond}, rand.New(rand.NewPCG(1, 2)), packet.NewPacket(nil)
		p.Header().IsControlPacket, p.Header().ControlType = true, packet.CTRLTYPE_ACKACK
		for sent := time.Duration(0); sent < 8*time.Hour; sent += time.Second {
			delay := time.Duration(math.Pow(rnd.Float64(), 2)*float64(200*time.Millisecond)) + max(0, 20*time.Second-sent%(15*time.Minute))
			p.Header().Timestamp = uint32((time.Hour + sent + sent/1e6*tc.ppm).Microseconds())
			if r.ackack(time.Unix(1, 0).Add(sent+delay), p.Dump()); first == 0 && len(got.List()) > 0 {
				first = sent
			}
		}
		all := got.List()
		if first < tc.at || first > tc.at+3*driftWindow || tc.at == 0 && len(all) > 0 || tc.at > 0 && (len(all) != 1 || all[0].Warning != tc.want) {
			t.Errorf("%d ppm: %v after %v, want %q after %v", tc.ppm, all, first, tc.want.Reason, tc.at)
		}
	}
}

// TestSRTDriftIsMeasured: the library tells of the ACKACK packets of a real connection.
func TestSRTDriftIsMeasured(t *testing.T) {
	t.Parallel()
	l, err := listenSRT("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	dialled := make(chan srt.Conn, 1)
	go func() {
		cfg := srt.DefaultConfig()
		cfg.ConnectionTimeout, cfg.PeerIdleTimeout = time.Minute, time.Minute
		out, err := srt.Dial("srt", l.Addr().String(), cfg)
		if err != nil {
			l.Close()
			t.Error(err)
		}
		dialled <- out
	}()
	req, err := l.Accept2()
	if err != nil {
		t.Fatal(err)
	}
	conn, err := req.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	out := <-dialled
	if out == nil {
		return
	}
	defer out.Close()
	r, measured := new(srtReader), make(chan time.Duration, 1)
	defer srtEvents.watch(conn, srtHandlers{drain: func() {}, ackack: func(now time.Time, dump string) {
		r.ackack(now, dump)
		select {
		case measured <- r.drift.elapsed:
		default:
		}
	}})()
	testproc.Eventually(t, "the sender's clock is seen to run", func() error {
		select {
		case elapsed := <-measured:
			if elapsed > 0 {
				return nil
			}
		default:
		}
		return testproc.ErrNotYet
	})
}
