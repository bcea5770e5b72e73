package thumbnails

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"image/jpeg"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/transcode/internal/encode"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

const (
	// readTimeout covers the longest usual interval between key frames, for publishers that begin with their next group.
	readTimeout = 12 * time.Second
	jpegQuality = 80
)

// KeyFrame is a key frame of a broadcast, and what to make of it.
type KeyFrame struct {
	Run   string // of the source's catalog
	Track container.Track
	Data  []byte
	Still ffmpeg.Still
}

// Renderer returns the function that makes the JPEG of a key frame with an ffmpeg.
func Renderer(p ffmpeg.Program) func(context.Context, KeyFrame) ([]byte, error) {
	return func(ctx context.Context, frame KeyFrame) ([]byte, error) {
		pixels, err := encode.Still(ctx, p, frame.Track, frame.Data, frame.Still)
		if err != nil {
			return nil, err
		}
		var file bytes.Buffer
		err = jpeg.Encode(&file, pixels, &jpeg.Options{Quality: jpegQuality})
		return file.Bytes(), err
	}
}

// readKeyFrame returns the newest key frame of a broadcast, for a thumbnail of a size. The error has a [thumbnail.Refusal].
func readKeyFrame(ctx context.Context, source *moq.Broadcast, size int) (KeyFrame, error) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	listing, err := readListing(ctx, source)
	if err != nil {
		return KeyFrame{}, err
	}
	track, err := chooseTrack(listing, size)
	if err != nil {
		return KeyFrame{}, err
	}
	data, err := encode.NewestKeyFrame(ctx, source, track)
	if err != nil {
		return KeyFrame{}, fmt.Errorf("%w: %w", thumbnail.NoKeyFrame, err)
	}
	// The frame is copied, since it would pin its whole group while it waits for a decoder.
	return KeyFrame{Run: listing.Run(), Track: track, Data: bytes.Clone(data), Still: stillOf(listing, track, size)}, nil
}

// readListing returns the source's catalog, once that does not wait for a key frame to describe its only video.
func readListing(ctx context.Context, source *moq.Broadcast) (listing feed.Listing, err error) {
	err = feed.Source{Broadcast: source}.Listings(ctx, func(l feed.Listing) error {
		if listing = l; l.Pending() && len(videoOf(l)) == 0 {
			return nil
		}
		return feed.Done
	})
	switch {
	case errors.Is(err, feed.Done):
		return listing, nil
	case errors.Is(err, moq.ErrNotFound): // it has no catalog
		return listing, thumbnail.NoVideo
	}
	return listing, errors.Join(thumbnail.NoKeyFrame, err)
}
