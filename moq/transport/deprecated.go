package transport

import (
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// Versions are what one side speaks of each protocol, best first.
//
// Deprecated: use [protocol.Versions].
type Versions = protocol.Versions

// Finished are offered unless told otherwise.
//
// Deprecated: use [protocol.Finished].
var Finished = protocol.Finished

// ParseVersions reads names such as "moq-lite-05" and "moq-transport-18".
//
// Deprecated: use [protocol.ParseVersions].
func ParseVersions[S ~string](names []S) (Versions, error) { return protocol.ParseVersions(names) }

// Handshake opens a session.
//
// Deprecated: use [session.Open].
var Handshake = session.Open
