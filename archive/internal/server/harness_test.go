package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http/httptest"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// The tests of this package run in bubbles, with one origin in place of the relays. test/e2e has the real programs.

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// fakeLink keeps the cache's time.
type fakeLink struct {
	origin *moq.Origin
	down   atomic.Bool
}

func (l *fakeLink) Run(ctx context.Context) {
	for now := range timing.Ticks(ctx, time.Second) {
		l.origin.Cache().Advance(now)
	}
}

func (l *fakeLink) Ready() error {
	if l.down.Load() {
		return errors.New("down")
	}
	return nil
}

func (*fakeLink) Sessions() int { return 1 }

func (*fakeLink) Dropped() uint64 { return 0 }

func (*fakeLink) Credentials() []expiry.Credential { return nil }

// rig is an origin with an archive that can be stopped and started.
type rig struct {
	broken atomic.Bool // the disk fails
	*Server
	t      *testing.T
	origin *moq.Origin
	link   *fakeLink
	cfg    conf.Config
	log    *testlog.Log
	stop   func()
	bucket store.Options // only its fields about buckets

	syncTime atomic.Int64 // how long each sync takes, in ns

	disk    sync.Mutex    // guards stalled
	stalled chan struct{} // syncs wait until it is closed; nil = they do not
}

// newRig starts an archive that records all broadcasts and the track "data", and lets everybody rewind.
func newRig(t *testing.T, change ...func(*conf.Config)) *rig {
	t.Helper()
	return newRigOn(t, moq.NewOrigin(1, moq.NewCache(64<<20)), store.Options{}, change...)
}

// newRigOn is newRig with an origin and buckets.
func newRigOn(t *testing.T, origin *moq.Origin, bucket store.Options, change ...func(*conf.Config)) *rig {
	t.Helper()
	r := &rig{t: t, origin: origin, bucket: bucket, cfg: conf.Default(), log: new(testlog.Log)}
	r.link = &fakeLink{origin: r.origin}
	r.cfg.Folder, r.cfg.Record.Broadcasts, r.cfg.Record.Tracks = t.TempDir(), []string{"**"}, []string{"data"}
	r.cfg.Auth.Public, r.cfg.Retention.MinFree.Percent = []string{"**/.rewind/*"}, 0
	for _, c := range change {
		c(&r.cfg)
	}
	r.start()
	t.Cleanup(func() {
		if r.stop(); t.Failed() {
			t.Logf("log:\n%s", r.log)
		}
	})
	return r
}

func (r *rig) start() {
	r.t.Helper()
	var err error
	opts := r.bucket
	opts.Log, opts.Sync = r.log.Logger(), r.sync
	r.Server, err = newServer(r.t.Context(), r.cfg, r.link, r.origin, opts)
	check(r.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	done, s := make(chan error), r.Server
	go func() { done <- s.Run(ctx) }()
	r.stop = sync.OnceFunc(func() {
		cancel()
		check(r.t, <-done)
	})
	synctest.Wait()
}

// kill stops the archive, and goes on with its folder as it was before it could tidy up.
func (r *rig) kill() {
	synctest.Wait()
	copied := r.t.TempDir() + "/archive"
	check(r.t, os.CopyFS(copied, os.DirFS(r.cfg.Folder)))
	r.stop()
	r.cfg.Folder = copied
}

func (r *rig) sync(*os.File) error {
	if r.broken.Load() {
		return syscall.EIO
	}
	r.disk.Lock()
	stalled := r.stalled
	r.disk.Unlock()
	if stalled != nil {
		<-stalled
	}
	time.Sleep(time.Duration(r.syncTime.Load()))
	return nil
}

// stall makes the disk hang until resume is called.
func (r *rig) stall() (resume func()) {
	r.disk.Lock()
	defer r.disk.Unlock()
	stalled := make(chan struct{})
	r.stalled = stalled
	return func() { close(stalled) }
}

func (r *rig) call(method, target string, headers ...string) *httptest.ResponseRecorder {
	request, response := httptest.NewRequest(method, target, nil), httptest.NewRecorder()
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	r.publicHandler().ServeHTTP(response, request)
	return response
}

func (r *rig) recordings() []apitypes.Recording {
	r.t.Helper()
	var page apitypes.Recordings
	check(r.t, json.Unmarshal(r.call("GET", "/recordings").Body.Bytes(), &page))
	return page.Recordings
}

// only returns the one recording that the archive has.
func (r *rig) only() apitypes.Recording {
	r.t.Helper()
	all := r.recordings()
	if len(all) != 1 {
		r.t.Fatalf("want one recording, found %+v", all)
	}
	return all[0]
}

func (r *rig) replay(path string) *moq.Broadcast {
	r.t.Helper()
	b, suffix, err := r.origin.Find(path, moq.Reader{Hidden: true})
	if err != nil || suffix != "" {
		r.t.Fatalf("%s is not announced: %v", path, err)
	}
	return b
}

// fetch returns the frames of a group of a replay; nil = it has no such group.
func (r *rig) fetch(path, name string, group uint64) (frames []moq.Frame) {
	r.t.Helper()
	track, err := r.replay(path).Hold(moq.TrackKey{Name: name})
	check(r.t, err)
	defer track.Drop()
	fetched, err := track.Fetch(r.t.Context(), group, 0, 0)
	check(r.t, err)
	defer fetched.Close()
	for {
		f, ok, err := fetched.ReadFrame(r.t.Context())
		if errors.Is(err, moq.ErrNotFound) || err == nil && !ok {
			return frames
		}
		check(r.t, err)
		frames = append(frames, f)
	}
}

// watch collects the frames of a track until the test ends. ended reports whether the track has finished.
func (r *rig) watch(b *moq.Broadcast, name string) (frames func() []client.Frame, ended func() bool) {
	var got atomic.Pointer[[]client.Frame] // synctest.Wait orders only the writes before a read, and the track goes on
	var over atomic.Bool
	got.Store(new([]client.Frame))
	go func() {
		for f, err := range client.Frames(r.t.Context(), b, moq.TrackKey{Name: name}, moq.SubscribeOptions{MaxAge: time.Minute}) {
			if err != nil {
				return
			}
			got.Store(new(append(*got.Load(), f)))
		}
		over.Store(true)
	}()
	return func() []client.Frame { synctest.Wait(); return *got.Load() }, func() bool { synctest.Wait(); return over.Load() }
}

// publisher writes groups of a second and framesInGroup frames to the track "data". Its name is part of each frame.
type publisher struct {
	t            *testing.T
	name         string
	broadcast    *moq.Broadcast
	announcement *moq.Announcement
	catalog      *moq.TrackWriter
	data         *moq.TrackWriter
	padding      int
	numbers      testnumbers.Numbering // for send
	undeclared   bool                  // it does not declare those that are unused

	next  int // frame, of all
	group *moq.GroupWriter
}

const framesInGroup = 4

// publish announces a broadcast. If run is not "", it has a catalog that names it, and lists "data" as video.
func (r *rig) publish(path, name, run string) *publisher {
	p := &publisher{t: r.t, name: name, broadcast: moq.NewBroadcast(moq.NewCache(0), nil)}
	var err error
	p.data, err = p.broadcast.Create("data", moq.TrackInfo{Priority: 60, MaxAge: 30 * time.Second, Timescale: 1000})
	check(r.t, err)
	if run != "" {
		p.catalog, err = p.broadcast.Create("catalog.json", moq.TrackInfo{Timescale: 1000})
		check(r.t, err)
		check(r.t, p.catalog.WriteGroup(0, moq.Frame{Payload: fmt.Appendf(nil, `{"run":%q,"video":{"renditions":{"data":{"codec":"x"}}}}`, run)}))
	}
	p.announcement = r.origin.Publish(path, p.broadcast)
	synctest.Wait()
	return p
}

func (p *publisher) frame(n int) moq.Frame {
	return moq.Frame{Timestamp: uint64(n * 1000 / framesInGroup), Payload: fmt.Appendf(make([]byte, p.padding), "%s %d", p.name, n)}
}

func (p *publisher) frames(group int) (all []moq.Frame) {
	for i := range framesInGroup {
		all = append(all, p.frame(group*framesInGroup+i))
	}
	return all
}

// send publishes at the pace of the timestamps for a time.
func (p *publisher) send(d time.Duration) {
	p.t.Helper()
	for range d * framesInGroup / time.Second {
		if p.next%framesInGroup == 0 {
			index := uint64(p.next / framesInGroup)
			if !p.undeclared {
				p.numbers.Declare(p.data, index)
			}
			var err error
			p.group, err = p.data.Group(p.numbers.Number(index))
			check(p.t, err)
		}
		check(p.t, p.group.WriteFrame(p.frame(p.next)))
		if p.next++; p.next%framesInGroup == 0 {
			check(p.t, p.group.Close())
		}
		time.Sleep(time.Second / framesInGroup)
	}
}

// end ends the broadcast as our publishers do.
func (p *publisher) end() {
	if p.data.Finish(); p.catalog != nil {
		p.catalog.Finish()
	}
	time.Sleep(500 * time.Millisecond)
	p.vanish()
}

// vanish is what the archive sees of a publisher that dies.
func (p *publisher) vanish() {
	p.announcement.Withdraw()
	p.broadcast.Close(moq.ErrClosed)
	synctest.Wait()
}

// missing fetches a range of groups from a replay, and returns those that it lacks. Each frame that is there must be right.
func (r *rig) missing(path string, p *publisher, from, to int) (groups []int) {
	r.t.Helper()
	for group := from; group < to; group++ {
		got, want := r.fetch(path, "data", uint64(group)), p.frames(group)
		for i, f := range got {
			if i >= len(want) || f.Timestamp != want[i].Timestamp || string(f.Payload) != string(want[i].Payload) {
				r.t.Fatalf("frame %d of group %d is %d %q", i, group, f.Timestamp, f.Payload[p.padding:])
			}
		}
		if len(got) < len(want) {
			groups = append(groups, group)
		}
	}
	return groups
}

// expectWhole demands that a replay has all groups of a publisher.
func (r *rig) expectWhole(path string, p *publisher) {
	r.t.Helper()
	if missing := r.missing(path, p, 0, p.next/framesInGroup); len(missing) > 0 {
		r.t.Errorf("%s lacks the groups %v", path, missing)
	}
}
