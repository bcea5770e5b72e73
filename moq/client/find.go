package client

import (
	"context"
	"strings"

	"github.com/moqmesh/moqmesh/moq"
)

// Find waits until origin has a broadcast at path or above it. suffix is the rest of the path, for [moq.TrackKey].
func Find(ctx context.Context, origin *moq.Origin, path string) (b *moq.Broadcast, suffix string, err error) {
	reader := moq.Reader{Hidden: true}
	watcher := origin.Watch("", reader)
	defer watcher.Close()
	for {
		b, suffix, err := origin.Find(path, reader)
		if err == nil && b.Err() == nil {
			return b, suffix, nil
		}
		if _, err := watcher.Wait(ctx); err != nil {
			return nil, "", err
		}
	}
}

// Hidden reports whether relays announce a broadcast only to those who ask for hidden ones: a segment of its path
// begins with a dot.
func Hidden(path string) bool { return strings.HasPrefix(path, ".") || strings.Contains(path, "/.") }

// expect puts broadcasts into the origin that the server cannot announce: whoever knows the name of a hidden one may
// have it, and versions before moq-lite-07 cannot ask what is hidden.
func (c *Client) expect(paths []string) (forget func()) {
	var own []*moq.Announcement
	origin := c.access.Origin
	for _, path := range paths {
		assumed := c.Assume(path) // by a server that never announces
		if v := c.Version(); assumed || !Hidden(path) || v == 0 || v.HasHidden() {
			continue
		}
		own = append(own, origin.Publish(path, moq.NewBroadcast(origin.Cache(), c.Source(path))))
	}
	return func() {
		for _, a := range own {
			a.Withdraw()
		}
	}
}
