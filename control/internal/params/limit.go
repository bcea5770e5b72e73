// Package params has the parts of requests that several calls of the control API share: the paging of lists, and
// limits that can be set, removed or left as they are.
package params

import (
	"encoding/json"
	"errors"

	"github.com/danielgtaylor/huma/v2"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Limit is a number that may be null, for no limit, or absent.
type Limit[B bounded] struct {
	Sent  bool
	Value *int64
}

type bounded interface{ bounds() (least, most int64) }

// The kinds of limits, which differ in their bounds.
type (
	Count          struct{}
	Turn           struct{} // in seconds
	Amount         struct{} // of bytes or bits
	RecordingBytes struct{} // zero would read as "no limit" at an archive
	RecordingAge   struct{} // in seconds
)

// maxExact is the largest number that JavaScript reads exactly.
const maxExact = 1 << 53

func (Count) bounds() (int64, int64)          { return 0, 1_000_000_000 }
func (Turn) bounds() (int64, int64)           { return 1, 30 * 24 * 3600 }
func (Amount) bounds() (int64, int64)         { return 0, maxExact }
func (RecordingBytes) bounds() (int64, int64) { return 1, maxExact }
func (RecordingAge) bounds() (int64, int64) {
	return apitypes.MinRecordingAge, apitypes.MaxRecordingAge
}

// Schema describes the accepted values in the API document.
func (Limit[B]) Schema(huma.Registry) *huma.Schema {
	var b B
	least, most := b.bounds()
	low, high := float64(least), float64(most)
	return &huma.Schema{Type: huma.TypeInteger, Format: "int64", Nullable: true, Minimum: &low, Maximum: &high}
}

// UnmarshalJSON records that the number was sent.
func (l *Limit[B]) UnmarshalJSON(b []byte) error {
	l.Sent = true
	if err := json.Unmarshal(b, &l.Value); err != nil {
		return errors.New("neither a whole number nor null")
	}
	return nil
}

// Set replaces a limit if this one was sent.
func (l Limit[B]) Set(to **int64) {
	if l.Sent {
		*to = l.Value
	}
}
