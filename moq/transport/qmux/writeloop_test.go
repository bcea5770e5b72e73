package qmux

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	wire "github.com/moqmesh/moqmesh/moq/wire/qmux"
)

type batchingPipe struct {
	*fakePipe
	chunk   int
	largest atomic.Int64 // batch
}

func (p *batchingPipe) Chunk() int    { return p.chunk }
func (*batchingPipe) Congested() bool { return false }

func (p *batchingPipe) WriteMessages(messages [][]byte) (err error) {
	p.largest.Store(max(p.largest.Load(), int64(len(messages))))
	for _, m := range messages {
		err = errors.Join(err, p.WriteMessage(m))
	}
	return err
}

// TestSharedDataInBatches: shared and copied data arrive in order, batches fit the path, and shared memory is only read.
func TestSharedDataInBatches(t *testing.T) {
	for chunk, largest := range map[int]int64{2048: 0, 2 * wire.MaxRecord: 2, 1 << 20: maxBatch} {
		synctest.Test(t, func(t *testing.T) {
			far, near := newPipes()
			pipe := &batchingPipe{fakePipe: near, chunk: chunk}
			relay, viewer := New(pipe, Config{Version: wire.V01}), New(far, Config{Version: wire.V01, Client: true})
			start(t, relay)
			start(t, viewer)
			synctest.Wait()
			out, err := relay.OpenUniStream()
			if err != nil {
				t.Fatal(err)
			}
			cache := make([]byte, 70_000)
			rand.Read(cache)
			original, frame, sent := bytes.Clone(cache), cache[:60_000], 0
			share := func() { out.(*sendStream).TryWriteShared(frame, func() { sent++ }) }
			share()
			synctest.Wait()
			err = out.TryWrite([]byte("after it has left"))
			synctest.Wait()
			share()
			err = errors.Join(err, out.TryWrite([]byte("while it waits")))
			share()
			in, failed := viewer.AcceptUniStream(t.Context())
			if err = errors.Join(err, failed, out.Close()); err != nil {
				t.Fatal(err)
			}
			got, err := io.ReadAll(in)
			if want := slices.Concat(frame, []byte("after it has left"), frame, []byte("while it waits"), frame); !bytes.Equal(got, want) {
				t.Errorf("read %d bytes, which differ from the %d written: %v", len(got), len(want), err)
			}
			if !bytes.Equal(cache, original) {
				t.Error("the shared memory has changed")
			}
			if got := pipe.largest.Load(); got != largest || sent != 3 {
				t.Errorf("chunks of %d: batches of %d and %d frames sent, want %d and 3", chunk, got, sent, largest)
			}
		})
	}
}
