package cmaf

import (
	"encoding/binary"
	"math"
	"slices"
	"time"
)

// movieScale is the timescale of a progressive movie and its edit lists: microseconds.
const movieScale = 1_000_000

// ListedSample is what the tables of a progressive MP4 say about a frame or packet.
type ListedSample struct {
	DTS    int64
	Offset int32 // of its presentation time
	Size   uint32
	Key    bool
}

// Chunk is consecutive samples of a track that lie together in the media data.
type Chunk struct {
	Samples int
	At      int64 // in the media data
}

// ListedTrack is a track of a progressive MP4, which lists all samples in its moov.
type ListedTrack struct {
	TrackHeader
	Samples      []ListedSample // at least one, with rising decode times
	LastDuration uint32
	Chunks       []Chunk
	// The track is presented from Start to End of the movie. It begins Hidden units after the decode time of its first sample.
	Start, End time.Duration
	Hidden     int64
}

// ProgressiveHead returns what precedes size bytes of media data: ftyp, moov, and the header of the mdat.
func ProgressiveHead(tracks []ListedTrack, length time.Duration, size int64) []byte {
	write := func(base int64, wide bool) []byte {
		var traks []byte
		var lastID uint32
		for _, t := range tracks {
			traks = append(traks, progressive.trak(t.TrackHeader, t.contents(base, wide))...)
			lastID = max(lastID, t.ID)
		}
		mdat := append(be32(uint32(8+size)), "mdat"...)
		if wide {
			mdat = slices.Concat(be32(1), []byte("mdat"), be64(16+size))
		}
		return slices.Concat(progressive.head(progressive.mvhd(movieScale, duration{true, length.Microseconds()}, lastID), traks), mdat)
	}
	base := int64(len(write(0, false))) // which does not depend on the offsets
	wide := base+size > math.MaxUint32
	if wide {
		base = int64(len(write(0, true)))
	}
	return write(base, wide)
}

// contents lists the samples of a track whose media data begins at base in the file. wide: offsets take 64 bits.
func (t *ListedTrack) contents(base int64, wide bool) contents {
	decoded := t.Samples[len(t.Samples)-1].DTS - t.Samples[0].DTS + int64(t.LastDuration)
	return contents{
		inMovie: duration{true, t.End.Microseconds()}, ofMedia: duration{true, decoded},
		edts: t.edts(), tables: t.tables(base, wide),
	}
}

// edts delays a track that begins late, and hides the frames from the key frame up to the start (section 8.6.6).
func (t *ListedTrack) edts() []byte {
	const empty, normalRate = -1, one
	var edits [][]byte
	if delay := t.Start.Microseconds(); delay > 0 {
		edits = append(edits, slices.Concat(be64(delay), be64(empty), be32(normalRate)))
	}
	edits = append(edits, slices.Concat(be64((t.End-t.Start).Microseconds()), be64(t.Hidden), be32(normalRate)))
	return Box("edts", full("elst", 1, 0, be32(uint32(len(edits))), slices.Concat(edits...)))
}

// tables encodes the times, sizes and places of the samples (sections 8.6 and 8.7).
func (t *ListedTrack) tables(base int64, wide bool) []byte {
	var durations, offsets, keys, sizes, counts, chunks table
	var signed uint32 // version 1 of ctts has negative offsets
	for i, s := range t.Samples {
		if i+1 < len(t.Samples) {
			durations.repeat(uint32(t.Samples[i+1].DTS - s.DTS))
		} else {
			durations.repeat(t.LastDuration)
		}
		offsets.repeat(uint32(s.Offset))
		if s.Offset < 0 {
			signed = 1
		}
		sizes.add(s.Size)
		if s.Key {
			keys.add(uint32(i + 1))
		}
	}
	for i, c := range t.Chunks {
		if i == 0 || c.Samples != t.Chunks[i-1].Samples {
			counts.add(uint32(i+1), uint32(c.Samples), 1)
		}
		if at := base + c.At; wide {
			chunks.add(uint32(at>>32), uint32(at))
		} else {
			chunks.add(uint32(at))
		}
	}
	boxes := [][]byte{durations.box("stts", 0)}
	if offsets.count > 1 || t.Samples[0].Offset != 0 {
		boxes = append(boxes, offsets.box("ctts", signed))
	}
	if keys.count < sizes.count { // without the box every sample is a key frame
		boxes = append(boxes, keys.box("stss", 0))
	}
	name := "stco"
	if wide {
		name = "co64"
	}
	return slices.Concat(append(boxes, counts.box("stsc", 0), full("stsz", 0, 0, be32(0, sizes.count), sizes.bytes), chunks.box(name, 0))...)
}

// table collects the entries of a box.
type table struct {
	count uint32
	bytes []byte
}

func (b *table) add(fields ...uint32) {
	b.count++
	b.bytes = append32(b.bytes, fields...)
}

// repeat adds a value to a table whose entries are a count and a value.
func (b *table) repeat(value uint32) {
	if n := len(b.bytes); n > 0 && binary.BigEndian.Uint32(b.bytes[n-4:]) == value {
		binary.BigEndian.PutUint32(b.bytes[n-8:], binary.BigEndian.Uint32(b.bytes[n-8:])+1)
		return
	}
	b.add(1, value)
}

func (b *table) box(name string, version uint32) []byte {
	return full(name, version, 0, be32(b.count), b.bytes)
}
