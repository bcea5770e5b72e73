package moqlite

import (
	"context"
	"errors"
	"fmt"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
)

// FETCH names one group. Where a track leaves numbers out, a reader that goes on from there has to learn which come next, and a
// relay that has never had those groups knows no more than the reader. So a peer with extensionNeighbours takes a FETCH whose
// answer begins with the unused numbers around the group. docs/reference/objects.md has the format.

const (
	streamFetchNeighbours lite.BidiStream = 0x2d75

	// neighbours is how many runs of unused numbers are told on each side: more than a reader fetches at a time.
	neighbours = 24
)

// tellNeighbours writes the unused numbers around a group, once its source has answered and so has told its own. unused: the
// number itself is, and the answer is complete.
func (s *Session) tellNeighbours(ctx context.Context, q *request, t *moq.Track, f *moq.Fetched) (unused bool, err error) {
	if err := f.Wait(ctx); err != nil {
		return false, err
	}
	_, unused = t.UnusedAt(f.Sequence())
	if err := f.Err(); err != nil && !unused {
		return false, err
	}
	runs := t.UnusedAround(f.Sequence(), neighbours)
	b, next := wire.AppendVarint(nil, uint64(len(runs))), uint64(0)
	for _, r := range runs {
		b, next = wire.AppendVarint(wire.AppendVarint(b, r.First-next), r.Last-r.First), r.Last+1
	}
	_, err = q.Write(b)
	return unused, err
}

// learnNeighbours reads what tellNeighbours writes. It returns [moq.ErrNotFound] if the group's own number is unused.
func (in *ingest) learnNeighbours(g *moq.GroupWriter) error {
	count, err := in.Varint(wire.QUIC)
	if err != nil {
		return fmt.Errorf("read unused numbers: %w", err)
	}
	if count > 2*neighbours {
		return fmt.Errorf("%w: %d runs of unused numbers", moq.ErrMalformed, count)
	}
	var absent error
	for next := uint64(0); count > 0; count-- {
		distance, err := in.Varint(wire.QUIC)
		width, widthErr := in.Varint(wire.QUIC)
		if err := errors.Join(err, widthErr); err != nil {
			return fmt.Errorf("read unused numbers: %w", err)
		}
		first, last := next+distance, next+distance+width
		if last > wire.MaxVarint {
			return fmt.Errorf("%w: unused numbers up to %d", moq.ErrMalformed, last)
		}
		g.SkipGroups(first, last)
		if first <= g.Sequence() && g.Sequence() <= last {
			absent = moq.ErrNotFound
		}
		next = last + 1
	}
	return absent
}
