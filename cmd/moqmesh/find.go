package main

import (
	"context"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// absent says in words what is not there, for exit status 4.
type absent string

func (a absent) Error() string { return string(a) }

func (a absent) Is(target error) bool { return target == moq.ErrNotFound }

// find waits up to patience for a broadcast; 0 = no limit. suffix is the part of the path below the announced name.
func find(ctx context.Context, origin *moq.Origin, path string, patience time.Duration) (b *moq.Broadcast, suffix string, err error) {
	if patience > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeoutCause(ctx, patience, notAnnounced(path))
		defer cancel()
	}
	return client.Find(ctx, origin, path)
}

func notAnnounced(path string) error {
	return absent(fmt.Sprintf("broadcast %q is not announced", path))
}
