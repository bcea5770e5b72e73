package ietf

import (
	"slices"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Our setup options for Config.Ranges and Config.Tracks, from draft 17 on. Options have the encoding of properties.
var (
	optionRanges = moqt.Property{ID: 0x6d6d08, Number: 1}
	optionTracks = moqt.Property{ID: 0x6d6d0a, Number: 1}
)

// lengthBytes is the size of a message's length.
const lengthBytes = 2

// withRelayOptions adds those options to a SETUP that we have encoded.
func (s *Session) withRelayOptions(setup []byte, v moqt.Version) []byte {
	if s.peer.Config.Ranges {
		setup = withOption(setup, v, s.peer.Config.Server, optionRanges)
	}
	if s.peer.Config.Tracks {
		setup = withOption(setup, v, s.peer.Config.Server, optionTracks)
	}
	return setup
}

// takeRelayOptions looks for those options among the peer's.
func (s *Session) takeRelayOptions(options moqt.Properties) {
	has := func(option moqt.Property) bool {
		n, _ := options.Number(option.ID)
		return n == option.Number
	}
	s.peerRanges, s.peerTracks = has(optionRanges), has(optionTracks)
}

// withOption adds an option to a SETUP that we have encoded. server: it is that of a server.
func withOption(setup []byte, v moqt.Version, server bool, option moqt.Property) []byte {
	kind, body := splitMessage(setup, v)
	versions, options := splitOptions(body, v, server)
	options = append(options, option)
	body = slices.Clone(versions)
	if v.HasControlStream() {
		body = v.Encoding().AppendVarint(body, uint64(len(options)))
	}
	body = options.Append(body, v)
	return slices.Concat(kind, []byte{byte(len(body) >> 8), byte(len(body))}, body)
}

// splitMessage returns the encoded type and the body of a message that we have encoded.
func splitMessage(message []byte, v moqt.Version) (kind, body []byte) {
	r := wire.NewReader(v.Encoding(), message)
	r.Varint()
	head := len(message) - r.Len()
	return message[:head], message[head+lengthBytes:]
}

// splitOptions returns the parts of the body of a valid SETUP. Only draft 14 has versions there, and up to 16 the options
// are counted.
func splitOptions(body []byte, v moqt.Version, server bool) (versions []byte, options moqt.Properties) {
	r := wire.NewReader(v.Encoding(), body)
	switch {
	case v == moqt.Draft14 && server:
		r.Varint()
	case v == moqt.Draft14:
		for range r.Count(moqt.MaxVersions) {
			r.Varint()
		}
	}
	versions = body[:len(body)-r.Len()]
	if v.HasControlStream() {
		r.Varint()
	}
	pairs := moqt.ReadProperties(r.Rest(), v)
	for option, ok := pairs.Next(); ok; option, ok = pairs.Next() {
		options = append(options, option)
	}
	return versions, options
}
