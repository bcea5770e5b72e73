package qmux

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/moq/session/core"
	wire "github.com/moqmesh/moqmesh/moq/wire/qmux"
)

type congestedPipe struct{ *fakePipe }

func (congestedPipe) Chunk() int      { return 2048 }
func (congestedPipe) Congested() bool { return true }

// TestCongestedPipe: data that would only wait stays with its writer, until it is sent or given up.
func TestCongestedPipe(t *testing.T) {
	for _, end := range []string{"sent", "reset", "closed"} {
		synctest.Test(t, func(t *testing.T) {
			far, near := newPipes()
			c := New(congestedPipe{near}, Config{Version: wire.V01})
			start(t, c)
			(&rawPeer{t, wire.V01, far}).greet(generous)
			synctest.Wait()
			open := func(urgency int8) core.SendStream {
				s, err := c.OpenUniStream()
				if err != nil {
					t.Fatal(err)
				}
				s.SetPriority(urgency)
				return s
			}
			video, written := open(5), make(chan error, 1)
			go func() {
				_, err := video.Write(make([]byte, 100_000))
				written <- err
			}()
			if synctest.Wait(); len(written) > 0 {
				t.Fatal("Write has returned while its data is queued")
			}
			for urgency, want := range map[int8]error{0: nil, 5: core.ErrNoCredit, 6: core.ErrNoCredit} {
				if err := open(urgency).TryWrite([]byte{1}); !errors.Is(err, want) {
					t.Errorf("TryWrite at urgency %d = %v, want %v", urgency, err, want)
				}
			}
			switch end {
			case "reset":
				video.Reset(core.StreamExpired)
			case "closed":
				c.Close(core.CodeNoError, "")
			default:
				for ; len(written) == 0; synctest.Wait() {
					if m := <-far.in; len(m) > 2048 {
						t.Errorf("a record has %d bytes, want 2048 at most", len(m))
					}
				}
			}
			if err := <-written; (err == nil) != (end == "sent") {
				t.Errorf("%s: Write = %v", end, err)
			}
		})
	}
}
