package moqlite

import (
	"bufio"
	"bytes"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// unsentStream is a stream whose answer has not left yet, so a reset discards it.
type unsentStream struct {
	core.Stream
	incoming *io.PipeReader
	answer   []byte
}

func (s *unsentStream) TryWrite(b []byte) error {
	s.answer = append(s.answer, b...)
	return nil
}

func (s *unsentStream) Reset(core.StreamCode)           { s.answer = nil }
func (s *unsentStream) Stop(core.StreamCode)            { _ = s.incoming.Close() }
func (s *unsentStream) Close() error                    { return nil }
func (s *unsentStream) SetReadDeadline(time.Time) error { return nil }

// Rejecting a request stops the peer's half of it. That must not be taken for the peer giving up.
func TestRefusalOutlastsItsRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		incoming, _ := io.Pipe()
		stream := &unsentStream{incoming: incoming}
		q := &request{Stream: stream, r: bufio.NewReader(incoming), tracks: true}
		s := new(Session)
		_, leave := s.untilClosed(t.Context(), q)
		defer leave()

		refusal := peering.NewRefusal(moqt.RequestError{Code: moqt.DoesNotExist}, moq.ErrNotFound)
		q.reject(refusal)
		synctest.Wait()
		if want := appendRefusal(nil, refusal); !bytes.Equal(stream.answer, want) {
			t.Errorf("the peer gets %x, want %x", stream.answer, want)
		}
	})
}
