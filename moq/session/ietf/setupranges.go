package ietf

import (
	"slices"

	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// Our setup options for Config.Ranges and Config.Tracks, from draft 17 on. The options of those drafts have the
// encoding of properties.
var (
	optionRanges = moqt.Property{ID: 0x6d6d08, Number: 1}
	optionTracks = moqt.Property{ID: 0x6d6d0a, Number: 1}
)

// lengthBytes is the size of a message's length.
const lengthBytes = 2

// withOption adds an option to a SETUP that we have encoded.
func withOption(setup []byte, v moqt.Version, option moqt.Property) []byte {
	r := wire.NewReader(v.Encoding(), setup)
	r.Varint() // the type
	head := len(setup) - r.Len()
	body := append(setupOptions(setup[head+lengthBytes:], v), option).Append(nil, v)
	return slices.Concat(setup[:head], []byte{byte(len(body) >> 8), byte(len(body))}, body)
}

// hasOption reports whether the body of a valid SETUP has an option.
func hasOption(body []byte, v moqt.Version, option moqt.Property) bool {
	if v.HasControlStream() {
		return false
	}
	n, _ := setupOptions(body, v).Number(option.ID)
	return n == option.Number
}

func setupOptions(body []byte, v moqt.Version) (options moqt.Properties) {
	r := moqt.ReadProperties(body, v)
	for option, ok := r.Next(); ok; option, ok = r.Next() {
		options = append(options, option)
	}
	return options
}
