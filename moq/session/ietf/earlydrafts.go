package ietf

import (
	"slices"

	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Drafts 14 to 16 have no cluster extension, so a relay could not tell a second publisher from a loop. Two of our relays
// therefore borrow from a later draft what routing needs: its setup options, its request for namespaces with all the
// answers, and its SUBSCRIBE and FETCH. SUBSCRIBE_OK is that of draft 16, since publishers of a track have to agree on
// its timescale. Everything else, objects included, stays as their own draft has it.

// borrowed is the dialect of that later draft.
var borrowed = moqt.Dialect{Version: moqt.Draft18, Cluster: true}

// optionBorrowed is our setup option up to draft 16. Its value is the body of a borrowed SETUP.
const optionBorrowed = 0x6d6d0b

// Message types that are the same in all drafts, and so is their encoding.
const (
	typeSubscribe   moqt.Type = 0x03
	typeSubscribeOK moqt.Type = 0x04
	typeFetch       moqt.Type = 0x16
)

// borrows reports whether both sides have sent optionBorrowed.
func (s *Session) borrows() bool { return s.d.Cluster && !s.v.HasCluster() }

// listsNamespaces reports whether a request for namespaces has its own stream, on which they are listed.
func (s *Session) listsNamespaces() bool { return s.v.HasNamespaceStream() || s.borrows() }

// requestDialect returns the dialect of SUBSCRIBE and FETCH, and of all messages on the stream of a request.
func (s *Session) requestDialect() moqt.Dialect {
	if s.borrows() {
		return borrowed
	}
	return s.d
}

// answerDialect returns the dialect of SUBSCRIBE_OK.
func (s *Session) answerDialect() moqt.Dialect {
	if s.borrows() {
		return moqt.Dialect{Version: moqt.Draft16}
	}
	return s.d
}

// encodeControl encodes messages for the control stream.
func (s *Session) encodeControl(ms ...moqt.Message) (b []byte) {
	for _, m := range ms {
		d := s.d
		switch m.(type) {
		case moqt.Subscribe, moqt.Fetch:
			d = s.requestDialect()
		case moqt.SubscribeOK:
			d = s.answerDialect()
		}
		b = append(b, s.encode(d, m)...)
	}
	return b
}

// decodeControl decodes a message of the control stream.
func (s *Session) decodeControl(t moqt.Type, body []byte) (moqt.Message, error) {
	d := s.d
	switch t {
	case typeSubscribe, typeFetch:
		d = s.requestDialect()
	case typeSubscribeOK:
		d = s.answerDialect()
	}
	return s.decode(d, t, body)
}

// controlSetup returns our SETUP up to draft 16. A relay offers to borrow if it dials, and agrees if it is dialled.
func (s *Session) controlSetup() []byte {
	own := s.setup()
	message := s.encode(s.d, own)
	if !s.peer.Config.Tracks || s.peer.Config.Server && !s.borrows() {
		return message
	}
	routing := moqt.Setup{HopID: own.HopID, RelayCost: own.RelayCost, Metrics: own.Metrics}
	_, body := splitMessage(s.withRelayOptions(routing.Append(nil, borrowed), borrowed.Version), borrowed.Version)
	return withOption(message, s.v, own.Server, moqt.Property{ID: optionBorrowed, Bytes: body})
}

// borrowOptions adds what the peer's SETUP says in optionBorrowed, if it has that and we are a relay.
func (s *Session) borrowOptions(setup *moqt.Setup, options moqt.Properties) error {
	i := slices.IndexFunc(options, func(option moqt.Property) bool { return option.ID == optionBorrowed })
	if i < 0 || !s.peer.Config.Tracks {
		return nil
	}
	routing, err := parseBorrowedSetup(options[i].Bytes)
	if err != nil {
		return err
	}
	setup.HopID, setup.RelayCost, setup.Metrics = routing.HopID, routing.RelayCost, routing.Metrics
	_, inner := splitOptions(options[i].Bytes, borrowed.Version, false)
	s.takeRelayOptions(inner)
	return nil
}

// parseBorrowedSetup decodes the value of optionBorrowed.
func parseBorrowedSetup(body []byte) (moqt.Setup, error) {
	empty := wire.NewReader(borrowed.Version.Encoding(), moqt.Setup{}.Append(nil, borrowed))
	m, err := moqt.Decode(moqt.Type(empty.Varint()), body, borrowed)
	if err != nil {
		return moqt.Setup{}, undecodable(err)
	}
	setup, _ := m.(moqt.Setup)
	if !setup.HopID.OK {
		return moqt.Setup{}, peering.Violated("setup option %#x has no hop id", optionBorrowed)
	}
	return setup, nil
}
