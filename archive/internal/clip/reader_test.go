package clip

import (
	"bytes"
	"context"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/archive/archivetest"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// slowBucket keeps objects in a folder, and takes 30 ms for each read.
type slowBucket struct {
	dir  string
	gets atomic.Int64
}

func (b *slowBucket) Put(_ context.Context, key string, content *io.SectionReader, _ bool) error {
	name := filepath.Join(b.dir, key)
	return errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, must(io.ReadAll(content)), 0o600))
}

func (b *slowBucket) Get(_ context.Context, key string, offset, length int64) ([]byte, error) {
	b.gets.Add(1)
	time.Sleep(30 * time.Millisecond)
	file, err := os.Open(filepath.Join(b.dir, key))
	if err != nil {
		return nil, fs.ErrNotExist
	}
	defer func() { _ = file.Close() }()
	return io.ReadAll(io.NewSectionReader(file, offset, length))
}

func (*slowBucket) List(context.Context, string) ([]store.Entry, error) { return nil, nil }
func (*slowBucket) Delete(context.Context, string) error                { return nil }

// inBucket returns a run whose chunks have left the disk.
func inBucket(t *testing.T, r archivetest.Recording) (*store.Run, *slowBucket) {
	b := &slowBucket{dir: t.TempDir()}
	s := must(store.Open(t.Context(), t.TempDir(), store.Options{Bucket: b, Log: slog.New(slog.DiscardHandler), Sync: func(*os.File) error { return nil }}))
	var uploading sync.WaitGroup
	uploading.Go(func() { s.Upload(t.Context()) })
	t.Cleanup(func() { uploading.Wait(); _ = s.Close() })
	run := r.Write(t, s, "cam")
	must(0, s.Drain(t.Context()))
	return run, b
}

func unlimited(int64) error { return nil }

func TestRequestsToASlowBucket(t *testing.T) {
	testtool.Slow(t)
	testtool.SlowWithRace(t)
	type figures struct {
		seconds           int
		cutting, sending  int64 // requests, at most
		untilTheFirstByte time.Duration
	}
	cases := []figures{{60, 10, 20, 200 * time.Millisecond}, {10, 4, 0, 200 * time.Millisecond}}
	if testtool.Long {
		cases = append([]figures{{3600, 600, 1000, 5 * time.Second}}, cases...)
	}
	synctest.Test(t, func(t *testing.T) {
		run, b := inBucket(t, archivetest.Recording{Seconds: cases[0].seconds, GroupSeconds: 2, Bitrate: 6e6})
		buffers := NewBuffers(100 << 20) // as under a cap of 1 GiB
		for _, want := range cases {
			b.gets.Store(0)
			began := time.Now()
			c := must(Cut(t.Context(), OfRun(run).Parts(Request{To: time.Duration(want.seconds) * time.Second}), buffers, unlimited))
			cutting, waited := b.gets.Swap(0), time.Since(began)
			file, done := c.Open(t.Context())
			must(io.Copy(io.Discard, file))
			done()
			c.Close()
			t.Logf("%d s: %d requests and %v to cut, %d and %v to send", want.seconds, cutting, waited, b.gets.Load(), time.Since(began)-waited)
			if cutting == 0 || cutting > want.cutting || b.gets.Load() > want.sending || waited > want.untilTheFirstByte || buffers.Used() != 0 {
				t.Errorf("want at most %+v; %d bytes are still held", want, buffers.Used())
			}
		}
	})
}

// That is how a bucket looks with a wrong prefix: it has neither indexes nor chunks.
func TestEmptyBucketIsNoEmptyRecording(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		run, b := inBucket(t, archivetest.Recording{Seconds: 4, GroupSeconds: 2, Bitrate: 1e5})
		must(0, os.RemoveAll(b.dir))
		if _, err := Cut(t.Context(), OfRun(run).Parts(Request{To: time.Hour, Partial: true}), NewBuffers(1<<20), unlimited); !errors.Is(err, store.ErrUnreadable) {
			t.Errorf("Cut = %v, want %v", err, store.ErrUnreadable)
		}
	})
}

// A clip has the same bytes from memory as from the store, in whatever order they are read.
func TestSameBytesWithAnyBuffers(t *testing.T) {
	for _, fragments := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			run, _ := inBucket(t, archivetest.Recording{Seconds: 12, GroupSeconds: 2, Bitrate: 2e6, Fragments: fragments})
			var want []byte
			for _, size := range []int64{100 << 20, 8 << 20, 1 << 10} {
				c := must(Cut(t.Context(), OfRun(run).Parts(Request{From: 2500 * time.Millisecond, To: 9 * time.Second}), NewBuffers(size), unlimited))
				file, done := c.Open(t.Context())
				got := must(io.ReadAll(file))
				if want == nil {
					want = got
				}
				if !bytes.Equal(got, want) || !bytes.Contains(got, archivetest.Payload(224, 10_000)) {
					t.Fatalf("with %d bytes of buffers the clip differs, or lacks its last frame", size)
				}
				random, part := rand.New(rand.NewPCG(1, 2)), make([]byte, 50_000)
				for range 20 {
					at := random.Int64N(c.Size - int64(len(part)))
					if must(file.ReadAt(part, at)); !bytes.HasPrefix(want[at:], part) {
						t.Fatalf("with %d bytes of buffers the range at %d differs", size, at)
					}
				}
				done()
			}
		})
	}
}
