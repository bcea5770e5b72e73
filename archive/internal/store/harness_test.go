package store

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/moq"
)

var info = moq.TrackInfo{Priority: 60, MaxAge: 30 * time.Second, Timescale: 1000}

func must[T any](t testing.TB) func(T, error) T {
	return func(v T, err error) T {
		t.Helper()
		check(t, err)
		return v
	}
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// open opens a store until the test ends. Unless opts say otherwise, nothing is synced: that only takes time.
func open(t testing.TB, dir string, opts Options) (*Store, *testlog.Log) {
	t.Helper()
	log := new(testlog.Log)
	if opts.Log = log.Logger(); opts.Sync == nil {
		opts.Sync = func(*os.File) error { return nil }
	}
	if opts.Space == nil {
		opts.Space = func() (int64, int64, error) { return 1 << 40, 1 << 40, nil }
	}
	s := must[*Store](t)(Open(t.Context(), dir, opts))
	t.Cleanup(func() { _ = s.Close() })
	return s, log
}

// video begins the track "video" of a run.
func video(t testing.TB, s *Store, broadcast, run string) *Writer {
	t.Helper()
	w := must[*Writer](t)(must[*Run](t)(s.Begin(broadcast, run)).Record("video", info))
	w.Describe(Format{Kind: "video"}, true)
	return w
}

// frame is frame i of a group that lasts a second.
func frame(group uint64, i int) moq.Frame {
	return moq.Frame{Timestamp: 1000*group + uint64(i), Payload: fmt.Appendf(nil, "frame %d of group %d", i, group)}
}

// write stores a whole group.
func write(t testing.TB, w *Writer, group uint64, frames int) {
	t.Helper()
	stored, _, err := w.Resume(t.Context(), group)
	check(t, err)
	for i := stored; i < frames; i++ {
		check(t, w.Append(group, frame(group, i)))
	}
	check(t, w.Finish(group, true))
}

// record stores groups of two frames, one every step, in a bubble.
func record(t testing.TB, w *Writer, from, to uint64, step time.Duration) {
	t.Helper()
	for group := from; group < to; group++ {
		write(t, w, group, 2)
		time.Sleep(step)
		check(t, w.Advance())
	}
}

// stored returns how many frames of a group can be read, and checks them.
func stored(t testing.TB, track *Track, group uint64) (n int) {
	t.Helper()
	for f, err := range track.Stored(t.Context(), group) {
		if errors.Is(err, ErrNotFound) || errors.Is(err, ErrUnreadable) {
			break
		}
		if want := frame(group, n); err != nil || f.Timestamp != want.Timestamp || string(f.Payload) != string(want.Payload) {
			t.Fatalf("frame %d of group %d: %d %q, %v", n, group, f.Timestamp, f.Payload, err)
		}
		n++
	}
	return n
}

// listed returns the numbers of the groups that a track lists.
func listed(t testing.TB, track *Track) (numbers []uint64) {
	t.Helper()
	for _, g := range must[[]Group](t)(track.Groups(t.Context(), Query{})) {
		numbers = append(numbers, g.Number)
	}
	return numbers
}

// expectGroups demands that a track lists exactly a range of groups, and that each has both its frames.
func expectGroups(t testing.TB, track *Track, from, to uint64) {
	t.Helper()
	got := listed(t, track)
	if len(got) != int(to-from) || len(got) > 0 && (got[0] != from || got[len(got)-1] != to-1) {
		t.Fatalf("listed %v, want %d to %d", got, from, to-1)
	}
	for _, group := range got {
		if n := stored(t, track, group); n != 2 {
			t.Fatalf("group %d has %d frames", group, n)
		}
	}
}

// crashed returns a copy of a folder, as a process that is killed now would leave it.
func crashed(t testing.TB, dir string) string {
	t.Helper()
	copied := filepath.Join(t.TempDir(), "archive")
	check(t, os.CopyFS(copied, os.DirFS(dir)))
	return copied
}

// chunkFiles lists the chunks in a folder.
func chunkFiles(t testing.TB, dir string) (files []string) {
	t.Helper()
	check(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err == nil && isChunk(e.Name(), e.IsDir()) {
			files = append(files, path)
		}
		return err
	}))
	return files
}

// fakeBucket keeps objects in memory. Package bucket tests the same rules against a real server.
type fakeBucket struct {
	mu      sync.Mutex
	objects map[string][]byte
	down    bool
	lists   int
}

var errDown = errors.New("the bucket is down")

func (b *fakeBucket) do(f func() error) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.objects == nil {
		b.objects = make(map[string][]byte)
	}
	if b.down {
		return errDown
	}
	return f()
}

func (b *fakeBucket) setDown(down bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.down = down
}

func (b *fakeBucket) keys() (keys []string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Keys(b.objects))
}

func (b *fakeBucket) Put(_ context.Context, key string, content *io.SectionReader, replace bool) error {
	return b.do(func() error {
		data, err := io.ReadAll(content)
		if old, ok := b.objects[key]; ok && !replace && string(old) != string(data) {
			return fs.ErrExist
		}
		b.objects[key] = data
		return err
	})
}

func (b *fakeBucket) Get(_ context.Context, key string, offset, length int64) (data []byte, err error) {
	err = b.do(func() error {
		object, ok := b.objects[key]
		if !ok {
			return fs.ErrNotExist
		}
		data = object[min(offset, int64(len(object))):min(offset+length, int64(len(object)))]
		return nil
	})
	return data, err
}

func (b *fakeBucket) List(_ context.Context, folder string) (entries []Entry, err error) {
	err = b.do(func() error {
		b.lists++
		for key, object := range b.objects {
			rest, ok := strings.CutPrefix(key, strings.TrimPrefix(folder+"/", "/"))
			name, _, isFolder := strings.Cut(rest, "/")
			if ok && !slices.ContainsFunc(entries, func(e Entry) bool { return e.Name == name }) {
				entries = append(entries, Entry{name, int64(len(object)), isFolder})
			}
		}
		return nil
	})
	return entries, err
}

func (b *fakeBucket) Delete(_ context.Context, key string) error {
	return b.do(func() error {
		delete(b.objects, key)
		return nil
	})
}

// uploading runs the uploads of a store until stop is called or the test ends.
func uploading(t testing.TB, s *Store) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var work sync.WaitGroup
	work.Go(func() { s.Upload(ctx) })
	stop = func() {
		cancel()
		work.Wait()
	}
	t.Cleanup(stop)
	return stop
}
