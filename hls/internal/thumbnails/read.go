package thumbnails

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/moq"
)

// ErrOtherRun means that a worker has answered for another publisher than the one that this server sees.
var ErrOtherRun = errors.New("the thumbnail is of another run")

// read asks a worker for a JPEG. The error is a [thumbnail.Refusal] if the worker has given one.
//
// A worker behind a broken link may not know that the name has passed to another stream. So its answer counts only if it is
// of the run in the source's catalog.
func read(ctx context.Context, from route) (Image, error) {
	header, jpeg, err := readAnswer(ctx, from.offer)
	if err != nil {
		return Image{}, err
	}
	if header.Refusal != "" {
		return Image{}, header.Refusal
	}
	run, err := readRun(ctx, from.source)
	if err != nil {
		return Image{}, err
	}
	if header.Run != run {
		return Image{}, ErrOtherRun
	}
	return Image{Run: run, JPEG: jpeg}, nil
}

func readAnswer(ctx context.Context, offer *moq.Broadcast) (header thumbnail.Header, jpeg []byte, err error) {
	err = feed.Source{Broadcast: offer}.Follow(ctx, thumbnail.Track, func(_ uint64, index int, frame []byte) error {
		if index > 0 {
			jpeg = append(jpeg, frame...) // a copy, since a frame pins its whole group
			return feed.Done
		}
		header = thumbnail.Header{}
		if err := json.Unmarshal(frame, &header); err != nil {
			return fmt.Errorf("read the header of a thumbnail: %w", err)
		}
		if header.Refusal != "" {
			return feed.Done
		}
		return nil
	})
	return header, jpeg, outcome(err)
}

func readRun(ctx context.Context, source *moq.Broadcast) (run string, err error) {
	err = feed.Source{Broadcast: source}.Listings(ctx, func(l feed.Listing) error {
		run = l.Run()
		return feed.Done
	})
	return run, outcome(err)
}

// outcome returns nil for a reader that has got what it wanted. A track that ends before that counts as closed.
func outcome(err error) error {
	switch {
	case errors.Is(err, feed.Done):
		return nil
	case err == nil:
		return moq.ErrClosed
	}
	return err
}
