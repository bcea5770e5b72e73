package moqlite

import (
	"bufio"
	"bytes"
	"errors"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

func FuzzRefusal(f *testing.F) {
	busy := moqt.RequestError{Code: moqt.ExcessiveLoad, Retry: moqt.Some(time.Second), Reason: "busy"}
	f.Add(appendRefusal(nil, peering.NewRefusal(busy, moq.ErrNotFound)))
	ended := moqt.PublishDone{Status: moqt.DoneTrackEnded, Reason: "bye"}
	f.Add(appendRefusal(nil, peering.NewRefusal(ended, moq.ErrCancelled)))
	read := func(b []byte) (*peering.Refusal, bool) {
		return errors.AsType[*peering.Refusal](readRefusal(bufio.NewReader(bytes.NewReader(b))))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		first, ok := read(b)
		if !ok {
			return
		}
		for v := moqt.Draft14; v <= moqt.Draft22; v++ {
			first.Message.Append(nil, moqt.Dialect{Version: v}) // it must not panic
		}
		if again, ok := read(appendRefusal(nil, first)); !ok || again.Error() != first.Error() {
			t.Errorf("%v is passed on as %v", first, again)
		}
	})
}

func FuzzEndReason(f *testing.F) {
	f.Add(appendEndReason(nil, "bye"))
	read := func(b []byte) (string, error) { return readEndReason(bufio.NewReader(bytes.NewReader(b))) }
	f.Fuzz(func(t *testing.T, b []byte) {
		first, err := read(b)
		if err != nil {
			return
		}
		if again, err := read(appendEndReason(nil, first)); err != nil || again != first {
			t.Errorf("%q is passed on as %q: %v", first, again, err)
		}
	})
}

func FuzzTrackName(f *testing.F) {
	f.Add("video")
	f.Add("\xff\x00")
	f.Add(escapedName + "_wA")
	s := new(Session)
	s.peer.Config.Tracks = true
	f.Fuzz(func(t *testing.T, name string) {
		if said := s.wireName(name); !utf8.ValidString(said) || s.trackName(said) != name {
			t.Errorf("%q is sent as %q and read as %q", name, said, s.trackName(said))
		}
	})
}
