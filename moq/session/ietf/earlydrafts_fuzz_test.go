package ietf

import (
	"testing"

	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Any value of the option survives in the SETUP of each early draft, and either has a hop id or is a violation.
func FuzzBorrowedSetup(f *testing.F) {
	_, valid := splitMessage(moqt.Setup{HopID: moqt.Some[uint64](7), Metrics: true}.Append(nil, borrowed), borrowed.Version)
	for draft := range uint8(3) {
		f.Add(draft, true, valid)
		f.Add(draft, false, valid)
		f.Add(draft, false, valid[:2])
		f.Add(draft, false, []byte{})
	}
	f.Fuzz(func(t *testing.T, draft uint8, server bool, value []byte) {
		v := moqt.Draft14 + moqt.Version(draft%3)
		splitOptions(value, v, server)
		value = value[:min(len(value), 1<<10)]
		plain := moqt.Setup{Server: server, Versions: []uint64{v.Code()}, Implementation: implementation}
		message := withOption(plain.Append(nil, moqt.Dialect{Version: v}), v, server, moqt.Property{ID: optionBorrowed, Bytes: value})
		kind, body := splitMessage(message, v)
		if _, err := moqt.Decode(moqt.Type(kind[0]), body, moqt.Dialect{Version: v}); err != nil {
			t.Fatalf("the SETUP %x: %v", message, err)
		}
		_, options := splitOptions(body, v, server)
		if len(options) != 2 || string(options[1].Bytes) != string(value) {
			t.Fatalf("the SETUP %x has the options %+v", message, options)
		}
		var (
			s     Session
			setup moqt.Setup
		)
		s.peer.Config.Tracks = true
		if err := s.borrowOptions(&setup, options); setup.HopID.OK == peering.IsViolation(err) {
			t.Errorf("%x is read as %+v, %v", value, setup, err)
		}
	})
}
