package ordered

import (
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// groupCost is what a waiting group counts for besides its payload.
const groupCost = 512

// source is one arrival of a group: from the subscription, from a fetch, or as a datagram.
type source struct {
	cursor   moq.GroupReader
	datagram *moq.Frame // in place of cursor
	fetch    *fetch     // nil unless it was fetched
	released bool
	done     bool // all frames have been read; the group may be evicted before the next call

	// The frame that is being put together.
	index     int
	timestamp uint64
	length    uint64
	payload   []byte

	scout moq.GroupReader // runs ahead of cursor to measure the group
	size  int64           // what it has found
}

func newSource(g moq.GroupReader) *source { return &source{cursor: g, scout: g} }

type readResult uint8

const (
	gotNothing readResult = iota
	gotFrame
	gotEnd
	gotReset
)

// read puts the next whole frame into item. It skips those that an earlier arrival of the group has brought.
func (src *source) read(now time.Time, s *slot, item *Item) (readResult, error) {
	if src.datagram != nil && s.Frame() == 0 {
		item.Frame = *src.datagram
		return gotFrame, nil
	}
	for !src.done && src.datagram == nil {
		p, state, ok, err := src.cursor.Next()
		src.done = state == moq.Done
		switch {
		case state == moq.Aborted:
			return gotReset, err
		case !ok && !src.done:
			return gotNothing, nil
		case !ok:
			return gotEnd, nil
		}
		s.Progress(now)
		if p.Index < s.Frame() {
			continue
		}
		if p.Start {
			src.index, src.timestamp, src.length = p.Index, p.Timestamp, p.Size
		}
		src.payload = append(src.payload, p.Payload...)
		if uint64(len(src.payload)) >= src.length {
			item.Index, item.Timestamp, item.Payload = src.index, src.timestamp, src.payload
			src.payload = nil
			return gotFrame, nil
		}
	}
	return gotEnd, nil
}

// measure adds the bytes that have arrived since the last call to size, and returns them. over: no more will.
func (src *source) measure() (more int64, over bool) {
	if src.datagram != nil {
		more, over = int64(len(src.datagram.Payload)), true
	} else {
		more, over = skim(&src.scout)
	}
	src.size += more
	return more, over
}

// skim moves a cursor past all that has arrived, and returns the bytes. over: no more will arrive.
func skim(g *moq.GroupReader) (bytes int64, over bool) {
	for {
		p, state, ok, _ := g.Next() // the reader's own cursor gets the error
		if !ok {
			return bytes, state != moq.Open
		}
		bytes += int64(len(p.Payload))
	}
}
