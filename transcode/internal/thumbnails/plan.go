package thumbnails

import (
	"cmp"
	"math"
	"slices"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/container"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/transcode/internal/encode"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

func videoOf(l feed.Listing) []container.Track {
	return slices.DeleteFunc(slices.Clone(l.Tracks), func(t container.Track) bool { return !t.Video })
}

func longerSide(t container.Track) int {
	width, height := t.Parsed.Size()
	return max(width, height)
}

// chooseTrack returns the smallest video that fills a thumbnail of a size, or else the largest.
func chooseTrack(l feed.Listing, size int) (container.Track, error) {
	usable := slices.DeleteFunc(videoOf(l), func(t container.Track) bool { return encode.CheckVideo(t) != nil })
	slices.SortStableFunc(usable, func(a, b container.Track) int { return cmp.Compare(longerSide(a), longerSide(b)) })
	for i, t := range usable {
		if longerSide(t) >= size || i == len(usable)-1 {
			return t, nil
		}
	}
	if slices.ContainsFunc(l.Renditions(), func(r catalog.Rendition) bool { return r.Video }) {
		return container.Track{}, thumbnail.Unsupported
	}
	return container.Track{}, thumbnail.NoVideo
}

// stillOf returns a track's video as players show it: with square pixels, turned and mirrored. It is reduced to a size of its
// longer side, and never enlarged beyond the size at which it is shown.
func stillOf(l feed.Listing, t container.Track, size int) ffmpeg.Still {
	codedWidth, codedHeight := t.Parsed.Size()
	width, height := float64(codedWidth), float64(codedHeight)
	if aspect := l.DisplayAspect(t.Key); aspect > 0 {
		width = height * aspect
	}
	scale := min(float64(size)/max(width, height, 1), 1)
	side := func(length float64) int { return max(int(math.Round(length*scale)), 1) }
	video := catalog.Fields(catalog.Fields(l.Hang)[catalog.Video])
	turns := int(math.Round(math.Mod(catalog.Get[float64](video, "rotation"), 360) / 90))
	scaled := ffmpeg.Output{Width: side(width), Height: side(height)}
	return ffmpeg.Still{Output: scaled, Rotation: turns & 3 * 90, Flip: catalog.Get[bool](video, "flip")}
}
