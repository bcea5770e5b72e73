package accountuse

import "github.com/moqmesh/moqmesh/internal/controlapi/apitypes"

// Setup is a stream with its addresses, keys and recordings.
type Setup struct {
	apitypes.Stream
	Keys      []apitypes.StreamKey
	Timelines []apitypes.Timeline // the newest first
	More      bool                // it has older ones too
}

// NewStream is what an operator enters to create a stream.
type NewStream struct {
	Scope     string `json:"-"`
	Namespace string `json:"namespace"`
	Public    bool   `json:"public"`
	Record    bool   `json:"record"`
	Rewind    bool   `json:"rewind"`
	Transcode bool   `json:"transcode"`
	Region    string `json:"region,omitempty"`
}
