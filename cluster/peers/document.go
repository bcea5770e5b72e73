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
	Protected []string // path prefixes of the broadcasts to pull over two routes
}

// ParseDocument parses what [ParseList] does, or an object such as {"version": 2, "peers": […], "protected": […]}, whose
// other fields are ignored.
func ParseDocument(doc []byte, own Key) (d Document, err error) {
	var object struct {
		Version   json.Number
		Peers     json.RawMessage
		Protected json.RawMessage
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
	return d, nil
}
