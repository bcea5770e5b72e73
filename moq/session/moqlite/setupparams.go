package moqlite

import (
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// paramRequiredPath is our SETUP parameter for [core.Config.RequiredPath]; docs/reference/protocols.md has its format.
const paramRequiredPath = 0x6d6d03

// paramExtensions has a bit for each of our extensions for links. Package lite encodes the lower ones.
const (
	paramExtensions     = 0x6d6d00
	extensionTracks     = 4
	extensionRanges     = 8
	extensionSkips      = 16
	extensionDates      = 32
	extensionNeighbours = 128
)

// pathNotGranted is the reason with which a server closes a session that may not publish its required path.
const pathNotGranted = "path-not-granted"

// setupExtensions are our parameters of a SETUP that [lite.Setup] does not have.
type setupExtensions struct {
	renews       bool    // the server offers to renew tokens
	requiredPath *string // that the client has come to publish; nil = it names none

	tracks, ranges bool // see [core.Config]
	skips          bool // it wants answerSkipped
	dates          bool // it wants answerBegan
	neighbours     bool // it answers streamFetchNeighbours
}

// addTo adds the parameters to an encoded SETUP.
func (x setupExtensions) addTo(setup []byte, v lite.Version) []byte {
	if x.tracks {
		setup = withExtension(setup, v, extensionTracks)
	}
	if x.ranges {
		setup = withExtension(setup, v, extensionRanges)
	}
	if x.skips {
		setup = withExtension(setup, v, extensionSkips)
	}
	if x.dates {
		setup = withExtension(setup, v, extensionDates)
	}
	if x.neighbours {
		setup = withExtension(setup, v, extensionNeighbours)
	}
	if x.renews {
		setup = withParam(setup, v, paramRenewal, "\x01")
	}
	if x.requiredPath != nil {
		setup = withParam(setup, v, paramRequiredPath, *x.requiredPath)
	}
	return setup
}

func withParam(setup []byte, v lite.Version, id uint64, value string) []byte {
	enc := v.Encoding()
	framed := wire.NewReader(enc, setup)
	params := wire.NewReader(enc, framed.Bytes(lite.MaxSetup))
	b := enc.AppendVarint(nil, params.Varint()+1)
	b = append(b, params.Rest()...)
	b = enc.AppendString(enc.AppendVarint(b, id), value)
	return enc.PrefixLength(b, 0)
}

// withExtension sets a bit in paramExtensions. It does nothing to a SETUP without that parameter, since these extensions
// build on the one for objects.
func withExtension(setup []byte, v lite.Version, bit uint64) []byte {
	enc := v.Encoding()
	framed := wire.NewReader(enc, setup)
	params := wire.NewReader(enc, framed.Bytes(lite.MaxSetup))
	count := params.Varint()
	b := enc.AppendVarint(nil, count)
	for range count {
		id, value := params.Varint(), params.Bytes(lite.MaxSetup)
		if id == paramExtensions {
			value = enc.AppendVarint(nil, extensionBits(value, v)|bit)
		}
		b = enc.AppendBytes(enc.AppendVarint(b, id), value)
	}
	return enc.PrefixLength(b, 0)
}

func extensionBits(value []byte, v lite.Version) uint64 {
	r := wire.NewReader(v.Encoding(), value)
	return r.Varint()
}

// extensionsOf reads the parameters from the body of a valid SETUP. It ignores a required path that is not a path.
func extensionsOf(body []byte, v lite.Version) (x setupExtensions) {
	r := wire.NewReader(v.Encoding(), body)
	for range r.Count(lite.MaxParams) {
		switch id, value := r.Varint(), r.Bytes(lite.MaxSetup); id {
		case paramExtensions:
			bits := extensionBits(value, v)
			x.tracks, x.ranges = bits&extensionTracks != 0, bits&extensionRanges != 0
			x.skips, x.dates = bits&extensionSkips != 0, bits&extensionDates != 0
			x.neighbours = bits&extensionNeighbours != 0
		case paramRenewal:
			x.renews = string(value) == "\x01"
		case paramRequiredPath:
			if path, err := wire.ParsePath(string(value)); err == nil {
				x.requiredPath = &path
			}
		}
	}
	return x
}

// checkRequiredPath closes the session of a client that may not publish what it has come for. moq-lite has no way to
// refuse an announcement.
func (s *Session) checkRequiredPath() {
	if !s.peer.Config.Server || !closed(s.setupc) || s.peerExtensions.requiredPath == nil {
		return
	}
	path := *s.peerExtensions.requiredPath
	if s.peer.Access.NoPublish || !s.peer.Access.Publish(path) {
		s.peer.Log.Info("peer may not publish this", "path", path)
		s.Close(core.CodeUnauthorized, pathNotGranted)
	}
}
