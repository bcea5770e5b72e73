package events

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/id3"
)

const (
	// ID3Type is the type of an [Event] with an ID3 tag.
	ID3Type = "id3"
	// MaxTag bounds an ID3 tag, in bytes, so that its Base64 fits into MaxData.
	MaxTag = 6000
)

// tagValue is the value of an event of ID3Type.
type tagValue struct {
	Tag    []byte      `json:"id3"`
	Frames []id3.Frame `json:"frames"`
}

// TagRecord returns the record of an ID3 tag at a media time of a run. A tag that is repeated for that time gets the
// same id. Its text frames are left out of the list if they do not fit beside it. Its error wraps ErrInvalid or
// ErrTooLarge.
func TagRecord(run string, at time.Duration, tag []byte) (Record, error) {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %d %s", run, at.Milliseconds(), tag))
	record := func(frames []id3.Frame) (Record, error) {
		value, err := Marshal(tagValue{tag, append([]id3.Frame{}, frames...)})
		if err != nil {
			return Record{}, fmt.Errorf("%w: %w", ErrInvalid, err)
		}
		return Event{ID: fmt.Sprintf("id3-%x", sum[:8]), Type: ID3Type, Value: value}.record(at, MaxData)
	}
	r, err := record(id3.TextFrames(tag))
	if errors.Is(err, ErrTooLarge) {
		return record(nil)
	}
	return r, err
}
