package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/moqmesh/moqmesh/internal/archive/chunk"
)

// ErrUnreadable is the error for frames that are listed, but whose chunk is missing or damaged.
var ErrUnreadable = errors.New("recorded, but missing or damaged")

// errReadDeleted is the error for reading a run that was deleted on purpose.
var errReadDeleted = fmt.Errorf("%w: %w", ErrNotFound, ErrDeleted)

// partFailed returns the error for a part that could not be read or decoded. It is fs.ErrNotExist if retention has just deleted it.
func (t *Track) partFailed(ctx context.Context, p part, cause error) error {
	s := t.run.store
	if !errors.Is(cause, fs.ErrNotExist) && !errors.Is(cause, chunk.ErrDamaged) {
		return s.readFailed(ctx, cause)
	}
	parts, _, err := t.locate(ctx, p.Group)
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(parts, func(o part) bool { return o.key == p.key }) {
		return fs.ErrNotExist
	}
	_ = s.readFailed(ctx, cause) // it names files, which are for the log only
	return fmt.Errorf("group %d: %w", p.Group, ErrUnreadable)
}

// partRead notes that all frames of a part were good.
func (t *Track) partRead(part) {}
