package transport

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// TestSharedData: data that is not copied arrives complete and in order between other writes, over
// a path that loses packets. The writer is notified when it has been sent, or was stopped.
func TestSharedData(t *testing.T) {
	if !DelayBased() {
		testtool.NotApplicable(t, "built with plain quic-go; make builds with our copy")
	}
	eachScheme(t, func(t *testing.T, scheme string) {
		p := join(t, scheme, simlink.Line{Delay: 10 * time.Millisecond, Loss: 0.05}, DefaultQUIC())
		open := func() (*sendStream, core.ReceiveStream) {
			s, err := p.client.OpenUniStream()
			if err != nil {
				t.Fatal(err)
			}
			if _, err := s.Write([]byte("begin")); err != nil {
				t.Fatal(err)
			}
			r, err := p.server.AcceptUniStream(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return s.(*sendStream), r
		}
		s, r := open()
		data, random := make([]byte, 30_000), rand.NewChaCha8([32]byte{})
		random.Read(data)
		want, shared, sent := []byte("begin"), 0, 0
		got := make(chan []byte)
		go func() {
			b, err := io.ReadAll(r)
			if err != nil {
				t.Error(err)
			}
			got <- b
		}()
		for i := range 100 {
			piece := data[i*100 : 20_000+i*100]
			if s.TryWriteShared(piece, func() { sent++ }) {
				shared++
				want = append(want, piece...)
			}
			small := data[i : i+50]
			if err := s.TryWrite(small); err == nil {
				want = append(want, small...)
			}
			time.Sleep(50 * time.Millisecond)
		}
		s.Close()
		if b := <-got; !bytes.Equal(b, want) {
			t.Errorf("%d bytes came, %d were sent; they differ", len(b), len(want))
		}
		if shared < 50 || sent != shared {
			t.Errorf("%d pieces were shared, %d of them reported as sent", shared, sent)
		}

		p.line.Set(simlink.Line{Delay: 10 * time.Millisecond}) // a STOP_SENDING that is lost may come after the last byte has left
		s, r = open()
		stopped := make(chan bool, 1)
		if !s.TryWriteShared(make([]byte, 300_000), func() { stopped <- true }) {
			t.Fatal("a stream with credit takes nothing")
		}
		r.Stop(core.StreamCancelled)
		<-stopped
		synctest.Wait()
		if s.TryWriteShared(data, nil) {
			t.Error("a stream that the peer has stopped takes more")
		}
	})
}
