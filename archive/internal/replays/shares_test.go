package replays

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/moq"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// smallPublisher returns one that announces three ended runs of each kind.
func smallPublisher(t *testing.T, linger time.Duration) *Publisher {
	s := must(store.Open(t.Context(), t.TempDir(), store.Options{Log: slog.New(slog.DiscardHandler), Sync: func(*os.File) error { return nil }}))
	t.Cleanup(func() { _ = s.Close() })
	p := New(moq.NewOrigin(1, moq.NewCache(0)), s, linger, 64<<20)
	p.maxEnded = 3
	p.opened.SetLimit(3)
	return p
}

// begin records the first frame of a group.
func (p *Publisher) begin(name string) (*store.Run, *store.Writer) {
	run := must(p.store.Begin(name, "r"))
	w := must(run.Record("data", moq.DefaultTrackInfo))
	_, _, err := w.Resume(context.Background(), 0)
	must(0, errors.Join(err, w.Append(0, moq.Frame{Payload: []byte("x")})))
	return run, w
}

func (p *Publisher) ended(name string) *store.Run {
	run, w := p.begin(name)
	must(0, errors.Join(w.Close(), run.End()))
	time.Sleep(time.Second)
	return run
}

func (p *Publisher) expect(t *testing.T, want string) {
	t.Helper()
	p.review(time.Now())
	if got := strings.ReplaceAll(fmt.Sprint(p.origin.Paths("", moq.Reader{Hidden: true})), "/.rewind/r.hang", ""); got != want {
		t.Errorf("announced: %s, want %s", got, want)
	}
}

func TestAccountsShareOpenRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := smallPublisher(t, 0)
		for _, name := range []string{"a/1", "a/2", "a/3", "a/4", "b/1"} {
			if _, err := p.Open(p.ended(name)); errors.Is(err, ErrTooMany) != (name == "a/4") {
				t.Errorf("Open(%s) = %v", name, err)
			}
		}
		p.replays[p.store.Run("a/1", "r")].busy.Add(1) // reading a run does not get around the limit
		p.expect(t, "[a/2 a/3 b/1]")
	})
}

func TestAccountsShareLingeringRuns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := smallPublisher(t, time.Hour)
		for _, name := range []string{"b/1", "a/1", "a/2", "a/3", "a/4"} {
			p.Announce(p.ended(name))
		}
		p.expect(t, "[a/3 a/4 b/1]")
	})
}

// A publisher can leave groups open for as long as it likes.
func TestWaitingForFramesHoldsNoRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := smallPublisher(t, 0)
		run, w := p.begin("a/1")
		p.Announce(run)
		defer p.replays[run].stop()
		track := must(p.replays[run].broadcast.Hold(moq.TrackKey{Name: "data"}))
		defer track.Drop()
		group := must(track.Fetch(t.Context(), 0, 0, 0))
		defer group.Close()
		_, ok, err := group.ReadFrame(t.Context())
		if synctest.Wait(); !ok || p.reads.Used() != 0 {
			t.Errorf("error %v, %d bytes held", err, p.reads.Used())
		}
		must(0, w.Close())
	})
}
