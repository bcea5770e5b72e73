package peers

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/text"
)

// MaxPeers is the maximum length of a peer list.
const MaxPeers = 1024

// ErrNotList is returned for a document that is not a JSON array.
var ErrNotList = errors.New("not a JSON array of peers")

// ParseList parses a JSON array of URLs and objects, and omits the relay with key own, "" = none. One invalid peer
// makes the whole list invalid: the error contains all problems with their index, and wraps ErrNotList if there is no
// array. Hosts without a scheme are accepted.
func ParseList(doc []byte, own Key) ([]Entry, error) {
	var raw []json.RawMessage
	err := text.JSON(doc, &raw)
	if _, ok := errors.AsType[*text.Error](err); ok {
		return nil, fmt.Errorf("%w: %w", ErrNotList, err)
	}
	if err != nil || raw == nil {
		return nil, ErrNotList
	}
	if len(raw) > MaxPeers {
		return nil, fmt.Errorf("%d peers, more than %d", len(raw), MaxPeers)
	}
	list := make([]Entry, 0, len(raw))
	var errs []error
	doc = text.Decode(doc)
	for i, end := 0, 0; i < len(raw); i++ {
		begin := end + bytes.Index(doc[end:], raw[i]) // only white space and a comma are between them
		end = begin + len(raw[i])
		e, err := decode(raw[i])
		if err != nil {
			line, _ := text.Place(doc, begin)
			errs = append(errs, fmt.Errorf("line %d: invalid peer at index %d: %w", line, i, err))
		}
		list = append(list, e)
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return Unique(list, own)
}

func decode(raw json.RawMessage) (Entry, error) {
	var o Object
	if err := json.Unmarshal(raw, &o); err != nil {
		return Entry{}, err
	}
	e, _, err := o.Entry()
	return e, err
}

// Unique returns list without repetitions and without the relay with key own. It is an error if a peer is listed twice
// with different settings.
func Unique(list []Entry, own Key) ([]Entry, error) {
	first := make(map[Key]int, len(list))
	kept := make([]Entry, 0, len(list))
	var errs []error
	for i, e := range list {
		at, known := first[e.Key]
		switch {
		case e.Key == own:
		case !known:
			first[e.Key] = i
			kept = append(kept, e)
		case list[at] != e:
			errs = append(errs, fmt.Errorf("invalid peer at index %d: %s is at index %d with different settings", i, e.Key, at))
		}
	}
	if len(errs) > 0 {
		return nil, errors.Join(errs...)
	}
	return kept, nil
}
