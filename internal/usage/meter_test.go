package usage

import (
	"context"
	"log/slog"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// memoryLog keeps what a meter writes.
type memoryLog struct {
	mu          sync.Mutex
	ended, open []sessionlog.Record
}

func (l *memoryLog) Add(r sessionlog.Record) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.ended = append(l.ended, r)
}

func (l *memoryLog) WriteOpen(open []sessionlog.Record) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open = open
	return nil
}

// after lets time pass, and returns what has been written.
func (l *memoryLog) after(d time.Duration) (ended, open []sessionlog.Record) {
	synctest.Sleep(d)
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.ended, l.open
}

// running runs a meter in simulated time, which begins at midnight.
func running(t *testing.T, test func(t *testing.T, m *Meter, out *memoryLog)) {
	synctest.Test(t, func(t *testing.T) {
		out := new(memoryLog)
		m := New(out, slog.New(slog.DiscardHandler))
		ctx, stop := context.WithCancel(t.Context())
		var wg sync.WaitGroup
		wg.Go(func() { m.Run(ctx) })
		defer wg.Wait()
		defer stop()
		test(t, m, out)
	})
}

// viewer is sent 1,000 bytes a second, and answers for heard.
func viewer(heard time.Duration) Source {
	began := time.Now()
	return func(now time.Time) (sessionlog.Record, uint64) {
		age := now.Sub(began)
		return sessionlog.Record{ID: "r-1", At: now, Started: began, DurationSeconds: age.Seconds(), SentBytes: uint64(age.Milliseconds())},
			uint64(min(age, heard).Milliseconds()) + 1
	}
}

func TestOpenSessionsAreListed(t *testing.T) {
	running(t, func(t *testing.T, m *Meter, out *memoryLog) {
		s := m.Session(viewer(time.Hour))
		if ended, open := out.after(25 * time.Second); len(ended) != 0 || len(open) != 1 || open[0].SentBytes != 24_000 || open[0].Metered == nil {
			t.Fatalf("after 25 s: ended %+v, open %+v", ended, open)
		}
		s.End(session.EndPeer, "closed_by_peer")
		if ended, open := out.after(4 * time.Second); len(open) != 0 || len(ended) != 1 || ended[0].SentBytes != 25_000 || ended[0].DurationSeconds != 25 {
			t.Fatalf("after its end: ended %+v, open %+v", ended, open)
		}
	})
}

func TestSecondsEndWithTheLastPacket(t *testing.T) {
	running(t, func(t *testing.T, m *Meter, out *memoryLog) {
		s := m.Session(viewer(20 * time.Second))
		if _, open := out.after(50 * time.Second); open[0].DurationSeconds != 20 {
			t.Errorf("while it is silent: %v s, want 20", open[0].DurationSeconds)
		}
		s.End(session.EndIdle, "idle_timeout")
		if ended, _ := out.after(0); ended[0].DurationSeconds != 20 {
			t.Errorf("logged with %v s, want 20", ended[0].DurationSeconds)
		}
	})
}

func TestRecordsHaveTheLastFullHours(t *testing.T) {
	running(t, func(t *testing.T, m *Meter, out *memoryLog) {
		midnight := time.Now()
		out.after(30 * time.Minute)
		s := m.Session(viewer(100 * time.Hour))
		out.after(26 * time.Hour)
		s.End(session.EndPeer, "")
		ended, _ := out.after(0)
		hours := ended[0].Metered.Hours
		if len(hours) != sessionlog.MaxHours {
			t.Fatalf("%d readings", len(hours))
		}
		for i, h := range hours {
			at := time.Duration(i+3) * time.Hour
			if !h.At.Equal(midnight.Add(at)) || h.SentBytes != uint64((at-30*time.Minute).Milliseconds()) {
				t.Errorf("reading %d: %+v", i, h)
			}
		}
	})
}

func TestRequestsWithOneTokenAreOneSession(t *testing.T) {
	running(t, func(t *testing.T, m *Meter, out *memoryLog) {
		for range 5 {
			q := m.Request(Client{Scope: "tn_a", TokenID: "one"})
			q.Sent(1000)
			out.after(2 * time.Second)
			q.End()
			out.after(time.Second)
		}
		if ended, open := out.after(time.Second); len(ended) != 0 || len(open) != 1 || open[0].SentBytes != 5000 {
			t.Fatalf("while it reads: ended %+v, open %+v", ended, open)
		}
		ended, open := out.after(readerIdle + 4*time.Second)
		if len(open) != 0 || len(ended) != 1 || ended[0].SentBytes != 5000 || ended[0].DurationSeconds != 10 || ended[0].Transport != "http" {
			t.Fatalf("afterwards: ended %+v, open %+v", ended, open)
		}
	})
}

func TestLinksAreDividedAmongAccounts(t *testing.T) {
	running(t, func(t *testing.T, m *Meter, out *memoryLog) {
		for range 2 { // the link is dialled again
			l := m.Link("https://origin.example/")
			l.Received("tn_a/cam", 600)
			l.Received("tn_a/other", 300)
			l.Received("tn_b/cam", 100)
			l.Begin(func() session.Stats { return session.Stats{BytesReceived: 1105, BytesSent: 50} })()
		}
		_, open := out.after(4 * time.Second)
		want := map[string][2]uint64{"tn_a": {0, 2 * 994}, "tn_b": {0, 2 * 110}, "": {100, 2}}
		for _, r := range open {
			if got := [2]uint64{r.SentBytes, r.ReceivedBytes}; got != want[r.Scope] || r.Kind != sessionlog.Link || r.Metered.Peer != "https://origin.example/" {
				t.Errorf("%+v, want %v", r, want[r.Scope])
			}
		}
		if len(open) != len(want) {
			t.Errorf("open: %+v", open)
		}
	})
}

// TestLinksAreDividedInBothDirections: the accounts that send do not pay for the acknowledgements of the one that receives.
func TestLinksAreDividedInBothDirections(t *testing.T) {
	running(t, func(t *testing.T, m *Meter, out *memoryLog) {
		l := m.Link("https://origin.example/")
		l.Sent("tn_a/cam", 40)
		l.Sent("tn_b/cam", 20)
		l.Received("tn_c/cam", 64_000)
		l.Begin(func() session.Stats { return session.Stats{BytesReceived: 70_000, BytesSent: 1166} })()
		_, open := out.after(4 * time.Second)
		got := make(map[string]traffic)
		for _, r := range open {
			got[r.Scope] = traffic{r.SentBytes, r.ReceivedBytes}
		}
		if want := (map[string]traffic{"tn_a": {44, 0}, "tn_b": {22, 0}, "tn_c": {0, 70_000}, "": {1100, 0}}); !maps.Equal(got, want) {
			t.Errorf("metered %v, want %v", got, want)
		}
	})
}

// TestFewAcknowledgementsTakeNoPayload: a fast link acknowledges a whole burst at once, far less than the estimate.
func TestFewAcknowledgementsTakeNoPayload(t *testing.T) {
	running(t, func(t *testing.T, m *Meter, out *memoryLog) {
		l := m.Link("https://origin.example/")
		l.Sent("tn_a/cam", 1000)
		l.Received("tn_b/cam", 640_000)
		l.Begin(func() session.Stats { return session.Stats{BytesReceived: 660_000, BytesSent: 2100} })()
		_, open := out.after(4 * time.Second)
		sent := make(map[string]uint64)
		for _, r := range open {
			sent[r.Scope] = r.SentBytes
		}
		if sent["tn_a"] != 1000 || sent[""] != 1100 {
			t.Errorf("sent %v, want 1000 for tn_a and 1100 for the link", sent)
		}
	})
}
