package udp

import (
	"crypto/rand"
	"encoding/binary"
	"math"

	"github.com/quic-go/quic-go"
)

// idLength is the length of connection ids, the same as quic-go's own. It must not depend on the number of sockets,
// or a process that restarts with another number could not reset the connections of its predecessor.
const idLength = 4

// IDs makes the connection ids of one socket of a [Group]: random numbers that leave Index when divided by Sockets.
type IDs struct{ Index, Sockets uint32 }

// GenerateConnectionID implements quic.ConnectionIDGenerator.
func (g IDs) GenerateConnectionID() (quic.ConnectionID, error) {
	var id [idLength]byte
	rand.Read(id[:])
	quotient := binary.BigEndian.Uint32(id[:]) % (math.MaxUint32 / g.Sockets)
	binary.BigEndian.PutUint32(id[:], quotient*g.Sockets+g.Index)
	return quic.ConnectionIDFromBytes(id[:]), nil
}

// ConnectionIDLen implements quic.ConnectionIDGenerator.
func (IDs) ConnectionIDLen() int { return idLength }
