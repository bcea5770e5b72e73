package peers

import (
	"encoding/json"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/text"
)

// A relay asks for a [Document] with this header and value. A server that does not know them answers with an array.
const (
	VersionHeader = "Moqmesh-Peer-List"
	Version       = "2"
)

// MaxProtected limits the protected broadcasts of a Document.
const MaxProtected = 4096

// Document is what a relay reads from cluster.connect_api.
type Document struct {
	Peers     []Entry
	Protected []string  // path prefixes of the broadcasts to pull over two routes
	Inbound   []Inbound // at most MaxPeers
}

// Inbound is a relay that dials us. It is known by its hop id, because a session does not tell its URL.
type Inbound struct {
	ID       uint64 `json:"id"`
	Capacity uint64 `json:"capacity"` // of what we pull from it, in bit/s; 0 = not stated
}

// ParseDocument parses what [ParseList] does, or an object such as {"version": 2, "peers": […], "protected": […],
// "inbound": […]}, whose other fields are ignored.
func ParseDocument(doc []byte, own Key) (d Document, err error) {
	var object struct {
		Version   json.Number
		Peers     json.RawMessage
		Protected json.RawMessage
		Inbound   json.RawMessage
	}
	if text.JSON(doc, &object) != nil || object.Version != Version {
		d.Peers, err = ParseList(doc, own)
		return d, err
	}
	if d.Peers, err = ParseList(object.Peers, own); err != nil {
		return Document{}, fmt.Errorf("peers: %w", err)
	}
	if object.Protected != nil {
		if err := field("protected", object.Protected, &d.Protected, "an array of paths"); err != nil {
			return Document{}, err
		}
	}
	if len(d.Protected) > MaxProtected {
		return Document{}, fmt.Errorf("protected: %d paths, more than %d", len(d.Protected), MaxProtected)
	}
	if object.Inbound != nil {
		if err := field("inbound", object.Inbound, &d.Inbound, "an array of objects with the numbers id and capacity"); err != nil {
			return Document{}, err
		}
	}
	if len(d.Inbound) > MaxPeers {
		return Document{}, fmt.Errorf("inbound: %d peers, more than %d", len(d.Inbound), MaxPeers)
	}
	return d, nil
}
