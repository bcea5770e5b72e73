package thumbnails

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
)

// world is a cache whose origin has publishers and workers, in simulated time.
type world struct {
	*Cache
	t *testing.T
}

func inWorld(t *testing.T, bytes int64, test func(world)) {
	synctest.Test(t, func(t *testing.T) {
		w := world{New(moq.NewOrigin(1, moq.NewCache(0)), bytes), t}
		defer w.Close()
		go session.Keep(t.Context(), w.origin)
		test(w)
	})
}

func (w world) publish(name, run string) (end func()) {
	b := moq.NewBroadcast(w.origin.Cache(), nil)
	track, err := b.Create(catalog.HangTrack, moq.DefaultTrackInfo)
	if err == nil {
		err = track.WriteGroup(0, moq.Frame{Payload: fmt.Appendf(nil, `{"run":%q}`, run)})
	}
	if err != nil {
		w.t.Fatal(err)
	}
	return w.origin.Publish(name, b).Withdraw
}

// fakeWorker answers each subscription after a second, with a JPEG that names its run.
type fakeWorker struct {
	header thumbnail.Header
	silent bool
	asked  atomic.Int64
}

func (f *fakeWorker) Open(track *moq.TrackWriter) {
	f.asked.Add(1)
	_ = track.SetInfo(moq.DefaultTrackInfo) // the first cannot fail
	if f.silent {
		return
	}
	time.AfterFunc(time.Second, func() {
		_ = track.WriteGroup(0, moq.Frame{Payload: catalog.Encode(f.header)}, moq.Frame{Payload: []byte(f.header.Run)}) // its reader may have left
		track.Finish()
	})
}

func (*fakeWorker) Fetch(moq.TrackKey, *moq.GroupWriter, uint64, uint8) func() { return nil }

func (w world) offer(name string, f *fakeWorker) (end func()) {
	b := moq.NewBroadcast(w.origin.Cache(), f)
	announcement := w.origin.Publish(thumbnail.Path(name), b)
	return func() { announcement.Withdraw(); b.Close(moq.ErrUnroutable) }
}

func workerOf(run string) *fakeWorker { return &fakeWorker{header: thumbnail.Header{Run: run}} }

func (w world) want(name, jpeg string, err error) {
	w.t.Helper()
	if got, gotErr := w.Get(w.t.Context(), name); string(got.JPEG) != jpeg || got.Run != jpeg || !errors.Is(gotErr, err) {
		w.t.Errorf("Get(%q) = %q, %v; want %q, %v", name, got, gotErr, jpeg, err)
	}
}

func TestRequestsShareAnAnswerForAWhile(t *testing.T) {
	inWorld(t, 1<<20, func(w world) {
		worker := workerOf("one")
		w.publish("a/cam", "one")
		w.offer("a/cam", worker)
		impatient, cancel := context.WithTimeout(w.t.Context(), time.Millisecond)
		defer cancel()
		if _, err := w.Get(impatient, "a/cam"); !errors.Is(err, context.DeadlineExceeded) {
			w.t.Errorf("a client that leaves gets %v", err)
		}
		var crowd sync.WaitGroup
		for range 100 {
			crowd.Go(func() { w.want("a/cam", "one", nil) })
		}
		crowd.Wait()
		time.Sleep(MaxAge - time.Millisecond)
		if w.want("a/cam", "one", nil); worker.asked.Load() != 1 {
			w.t.Errorf("the worker was asked %d times within MaxAge", worker.asked.Load())
		}
		time.Sleep(time.Minute)
		if w.want("a/cam", "one", nil); worker.asked.Load() != 2 {
			w.t.Errorf("the worker was asked %d times for two rounds", worker.asked.Load())
		}
	})
}

func TestWhyThereIsNoThumbnail(t *testing.T) {
	inWorld(t, 1<<20, func(w world) {
		w.want("a/cam", "", ErrNotLive)
		end := w.publish("a/cam", "one")
		w.want("a/cam", "", ErrNoWorker)
		w.want("a/cam/below", "", ErrNotLive)
		withdraw := w.offer("a/cam", &fakeWorker{header: thumbnail.Header{Refusal: thumbnail.NoVideo}})
		w.want("a/cam", "", thumbnail.NoVideo)
		withdraw()
		withdraw = w.offer("a/cam", &fakeWorker{silent: true})
		w.want("a/cam", "", moq.ErrTimeout)
		withdraw()
		w.offer("a/cam", workerOf("one"))
		w.want("a/cam", "one", nil)
		end()
		w.want("a/cam", "", ErrNotLive)
	})
}

// The next publisher of a name may be another stream's.
func TestNoThumbnailOutlivesItsPublisher(t *testing.T) {
	inWorld(t, 1<<20, func(w world) {
		end, withdraw := w.publish("a/cam", "private"), w.offer("a/cam", workerOf("private"))
		w.want("a/cam", "private", nil)
		end()
		w.publish("a/cam", "public")
		w.want("a/cam", "", ErrOtherRun) // the worker has not heard of it
		withdraw()
		w.offer("a/cam", workerOf("public"))
		w.want("a/cam", "public", nil)
	})
}

func TestRequestFollowsAChangeOfWorker(t *testing.T) {
	inWorld(t, 1<<20, func(w world) {
		w.publish("a/cam", "one")
		die := w.offer("a/cam", &fakeWorker{silent: true})
		time.AfterFunc(time.Second, func() { w.offer("a/cam", workerOf("one")); die() })
		w.want("a/cam", "one", nil)
	})
}

func TestAccountsShareTheMemory(t *testing.T) {
	inWorld(t, 2*int64(len("run")), func(w world) {
		workers := make(map[string]*fakeWorker)
		var asking sync.WaitGroup
		for _, name := range []string{"calm/1", "greedy/1", "greedy/2", "greedy/3"} {
			workers[name] = workerOf("run")
			w.publish(name, "run")
			w.offer(name, workers[name])
			asking.Go(func() { w.want(name, "run", nil) })
			time.Sleep(time.Millisecond)
		}
		asking.Wait()
		synctest.Wait()
		for name, asked := range map[string]int64{"calm/1": 1, "greedy/1": 2} {
			asking.Go(func() {
				if w.want(name, "run", nil); workers[name].asked.Load() != asked {
					w.t.Errorf("%s was loaded %d times, want %d", name, workers[name].asked.Load(), asked)
				}
			})
		}
		asking.Wait()
	})
}
