package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/conf"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq"
)

// idleTimeout is how long relays take to notice a machine that has fallen silent.
const idleTimeout = 10 * time.Second

// objects is a bucket in memory.
type objects struct {
	mu  sync.Mutex
	all map[string][]byte
}

func (o *objects) keys(prefix string) []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(o.all)), func(key string) bool { return !strings.HasPrefix(key, prefix) })
}

// prefix is a machine's way to a part of the bucket.
type prefix struct {
	*objects
	name string
	from *machine
}

func (p prefix) do(write bool, request func() error) error {
	time.Sleep(20 * time.Millisecond)
	if p.from.noBucket.Load() {
		return errors.New("the bucket does not answer")
	}
	if !write {
		p.from.reads.Add(1)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return request()
}

func (p prefix) Put(_ context.Context, key string, content *io.SectionReader, _ bool) error {
	return p.do(true, func() (err error) {
		p.all[p.name+key], err = io.ReadAll(content)
		return err
	})
}

func (p prefix) Get(_ context.Context, key string, offset, length int64) (data []byte, err error) {
	err = p.do(false, func() error {
		object, ok := p.all[p.name+key]
		if !ok {
			return fs.ErrNotExist
		}
		data = object[min(offset, int64(len(object))):min(offset+length, int64(len(object)))]
		return nil
	})
	return data, err
}

func (p prefix) List(_ context.Context, folder string) (entries []store.Entry, err error) {
	found := make(map[string]store.Entry)
	err = p.do(false, func() error {
		for key, object := range p.all {
			if rest, ok := strings.CutPrefix(key, p.name+strings.TrimPrefix(folder+"/", "/")); ok {
				name, _, isFolder := strings.Cut(rest, "/")
				found[name] = store.Entry{Name: name, Size: int64(len(object)), Folder: isFolder}
			}
		}
		return nil
	})
	return slices.Collect(maps.Values(found)), err
}

func (p prefix) Delete(_ context.Context, key string) error {
	return p.do(true, func() error {
		delete(p.all, p.name+key)
		return nil
	})
}

// machine is an origin with an archive that has a twin.
type machine struct {
	*rig
	tag      string
	noBucket atomic.Bool
	reads    atomic.Int64 // from the bucket
}

// claims returns the paths that the machine's archive announces for its twin.
func (m *machine) claims() []string {
	return slices.DeleteFunc(m.origin.Paths(replay.Segment, moq.Reader{Hidden: true}), func(path string) bool {
		return !strings.HasPrefix(path, replay.Segment+"/"+m.tag)
	})
}

// twins are two machines. Each sees the other's claims, unless they are apart.
type twins struct {
	t        *testing.T
	one, two *machine
	bucket   *objects
	apart    atomic.Pointer[time.Time] // since when; nil = they are not
}

func newTwins(t *testing.T, change ...func(*conf.Config)) *twins {
	w := &twins{t: t, one: &machine{tag: "1"}, two: &machine{tag: "2"}, bucket: &objects{all: make(map[string][]byte)}}
	for i, pair := range [][2]*machine{{w.one, w.two}, {w.two, w.one}} {
		m, other := pair[0], pair[1]
		m.rig = newRigOn(t, moq.NewOrigin(uint64(i+1), moq.NewCache(64<<20)), store.Options{
			Bucket: prefix{w.bucket, m.tag + "/", m}, Tag: m.tag, Twins: []store.TwinBucket{{Tag: other.tag, Bucket: prefix{w.bucket, other.tag + "/", m}}},
		}, change...)
	}
	go w.passClaims(w.one, w.two)
	go w.passClaims(w.two, w.one)
	time.Sleep(3 * time.Second)
	return w
}

// passClaims does for the claims of one machine what the relays do.
func (w *twins) passClaims(from, to *machine) {
	passed := make(map[string]*moq.Announcement)
	for now := range timing.Ticks(w.t.Context(), 50*time.Millisecond) {
		paths := from.claims()
		if apart := w.apart.Load(); apart != nil && now.Sub(*apart) < idleTimeout {
			continue
		} else if apart != nil {
			paths = nil
		}
		for _, path := range paths {
			if passed[path] == nil {
				passed[path] = to.origin.Publish(path, moq.NewBroadcast(to.origin.Cache(), nil))
			}
		}
		for path, a := range passed {
			if !slices.Contains(paths, path) {
				a.Withdraw()
				delete(passed, path)
			}
		}
	}
}

// cutOff takes a machine off the network.
func (w *twins) cutOff(m *machine) {
	w.apart.Store(new(time.Now()))
	m.noBucket.Store(true)
}

// lose is cutOff for a machine that also stops.
func (w *twins) lose(m *machine) {
	w.cutOff(m)
	m.kill()
}

func (w *twins) mend() {
	w.apart.Store(nil)
	w.one.noBucket.Store(false)
	w.two.noBucket.Store(false)
}

// encoder is a publisher that sends until it is stopped.
type encoder struct {
	*publisher
	at   map[*machine]*moq.Announcement
	stop func()
}

// air starts an encoder that some machines see.
func (w *twins) air(path, run string, at ...*machine) *encoder {
	e := &encoder{publisher: at[0].publish(path, run, run), at: make(map[*machine]*moq.Announcement)}
	e.at[at[0]] = e.announcement
	for _, m := range at[1:] {
		e.at[m] = m.origin.Publish(path, e.broadcast)
	}
	ctx, cancel := context.WithCancel(w.t.Context())
	var sending sync.WaitGroup
	sending.Go(func() {
		for ctx.Err() == nil {
			e.send(time.Second)
		}
	})
	e.stop = func() {
		cancel()
		sending.Wait()
	}
	w.t.Cleanup(e.stop)
	return e
}

// finish ends the broadcast, and waits until both archives know that.
func (e *encoder) finish() {
	e.stop()
	e.end()
	e.withdraw()
	time.Sleep(5 * time.Second)
}

func (e *encoder) withdraw() {
	for _, a := range e.at {
		a.Withdraw()
	}
}

// runs describes those of "cam", each as SOURCE@TAG and whether it is live.
func (m *machine) runs() (all []string) {
	synctest.Wait()
	for _, run := range m.store.Runs("cam") {
		text := run.Provenance().Source + "@" + run.ID[len(run.ID)-1:]
		if !run.Ended() {
			text += " live"
		}
		all = append(all, text)
	}
	return all
}

func (m *machine) expectRuns(want ...string) {
	m.t.Helper()
	if got := m.runs(); !slices.Equal(got, want) {
		m.t.Fatalf("archive %s has the runs %q, want %q", m.tag, got, want)
	}
}

// aired returns the newest timeline of "cam", with the whole seconds that each span has of its source. It fetches each of those
// groups from the archive's own replay, and demands that the positions add up.
func (m *machine) aired(encoders ...*encoder) (spans []string) {
	m.t.Helper()
	if opened := m.call("POST", "/open/cam"); opened.Code != 200 {
		m.t.Fatalf("archive %s: %d %s", m.tag, opened.Code, opened.Body)
	}
	var position time.Duration
	for i, s := range m.store.Timeline("cam", m.store.Run("cam", "").TimelineID()) {
		if i > 0 && s.Position != position || s.Open {
			m.t.Errorf("archive %s: span %+v is open, or does not begin at %v", m.tag, s, position)
		}
		position = s.Position + s.Length()
		from, to := int(s.From.Seconds()), int((s.To + 250*time.Millisecond).Seconds())
		e := encoders[slices.IndexFunc(encoders, func(e *encoder) bool { return e.name == s.Source })]
		if missing := m.missing(replay.Path("cam", s.Run), e.publisher, from, to); len(missing) > 0 {
			m.t.Errorf("archive %s: run %s lacks the groups %v", m.tag, s.Run, missing)
		}
		spans = append(spans, fmt.Sprintf("%s %d-%d", s.Source, from, to))
	}
	return spans
}

func (m *machine) expectAired(want string, encoders ...*encoder) {
	m.t.Helper()
	if got := strings.Join(m.aired(encoders...), ", "); got != want {
		m.t.Errorf("archive %s has the timeline %q, want %q", m.tag, got, want)
	}
}

// expectAired demands the same timeline at both archives, also after their restart.
func (w *twins) expectAired(want string, encoders ...*encoder) {
	w.t.Helper()
	for _, m := range []*machine{w.one, w.two} {
		m.expectAired(want, encoders...)
		m.stop()
		m.start()
		m.expectAired(want, encoders...)
	}
}

// expectErased demands that the bucket has no run.
func (w *twins) expectErased() {
	w.t.Helper()
	if left := slices.DeleteFunc(w.bucket.keys(""), func(key string) bool { return strings.Contains(key, "/archive.") }); len(left) > 0 {
		w.t.Errorf("the bucket still has %q", left)
	}
}
