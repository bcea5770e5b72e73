package clip

import (
	"encoding/binary"
	"math"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
)

// This file writes the boxes of ISO/IEC 14496-12. mediacommon's writer has 32-bit offsets and no edit lists that hide a lead-in.

// movieScale is the timescale of the movie and its edit lists: microseconds.
const movieScale = 1_000_000

var identity = be32(0x10000, 0, 0, 0, 0x10000, 0, 0, 0, 0x40000000)

func be32(values ...uint32) (b []byte) {
	for _, v := range values {
		b = binary.BigEndian.AppendUint32(b, v)
	}
	return b
}

func be64(v int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(v)) }

// full encodes a box with a version and flags.
func full(name string, version, flags uint32, content ...[]byte) []byte {
	return cmaf.Box(name, append([][]byte{be32(version<<24 | flags)}, content...)...)
}

// head returns what precedes media bytes of media data: ftyp, moov, and the header of the mdat.
func head(tracks []*track, from, to time.Duration, media int64) []byte {
	write := func(base int64, wide bool) []byte {
		boxes := [][]byte{full("mvhd", 1, 0, make([]byte, 16), be32(movieScale), be64((to - from).Microseconds()),
			be32(0x10000, 0x0100_0000, 0, 0), identity, make([]byte, 24), be32(uint32(len(tracks)+1)))}
		for i, t := range tracks {
			boxes = append(boxes, t.trak(uint32(i+1), from, to, base, wide))
		}
		mdat := append(be32(uint32(8+media)), "mdat"...)
		if wide {
			mdat = slices.Concat(be32(1), []byte("mdat"), be64(16+media))
		}
		return slices.Concat(cmaf.Box("ftyp", []byte("isom\x00\x00\x02\x00isomiso2mp41")), cmaf.Box("moov", boxes...), mdat)
	}
	size := int64(len(write(0, false))) // which does not depend on the offsets
	wide := size+media > math.MaxUint32
	if wide {
		size = int64(len(write(0, true)))
	}
	return write(size, wide)
}

// trak describes a track whose media data begins at base in the file. wide: offsets take 64 bits.
func (t *track) trak(id uint32, from, to time.Duration, base int64, wide bool) []byte {
	start, end := t.presented()
	start, end = max(start, from), min(end, to)
	// The edit list delays a track that begins late, and hides the frames from the key frame up to the start.
	var edits [][]byte
	if delay := (start - from).Microseconds(); delay > 0 {
		edits = append(edits, slices.Concat(be64(delay), be64(-1), be32(0x10000)))
	}
	edits = append(edits, slices.Concat(be64((end-start).Microseconds()), be64(max(t.scale.Units(start)-t.samples[0].dts, 0)), be32(0x10000)))

	// A tkhd ends with layer, volume, matrix, width and height, which carry a rotation.
	const tailSize = 60
	tail := slices.Concat(make([]byte, 16), identity, make([]byte, 8))
	if own := cmaf.Child(t.init.Trak, "tkhd"); len(own) > tailSize {
		tail = own[len(own)-tailSize:]
	}
	handler, header := "soun", full("smhd", 0, 0, be32(0))
	if t.init.Video {
		handler, header = "vide", full("vmhd", 0, 1, be32(0, 0))
	}
	const enabledInMovie = 3
	language, elng := t.init.LanguageBoxes()
	duration := t.samples[len(t.samples)-1].dts - t.samples[0].dts + int64(t.lastDuration)
	return cmaf.Box("trak",
		full("tkhd", 1, enabledInMovie, make([]byte, 16), be32(id, 0), be64((end-from).Microseconds()), tail),
		cmaf.Box("edts", full("elst", 1, 0, be32(uint32(len(edits))), slices.Concat(edits...))),
		cmaf.Box("mdia",
			full("mdhd", 1, 0, make([]byte, 16), be32(t.init.Timescale), be64(duration), language),
			full("hdlr", 0, 0, be32(0), []byte(handler), make([]byte, 13)), elng,
			cmaf.Box("minf", header, cmaf.Box("dinf", full("dref", 0, 0, be32(1), full("url ", 0, 1))), t.stbl(base, wide))))
}

// table collects the entries of a box.
type table struct {
	count uint32
	bytes []byte
}

func (b *table) add(fields ...uint32) {
	b.count++
	for _, v := range fields {
		b.bytes = binary.BigEndian.AppendUint32(b.bytes, v)
	}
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

func (t *track) stbl(base int64, wide bool) []byte {
	var durations, offsets, keys, sizes, counts, chunks table
	var signed uint32 // version 1 of ctts has negative offsets
	for i, s := range t.samples {
		if i+1 < len(t.samples) {
			durations.repeat(uint32(t.samples[i+1].dts - s.dts))
		} else {
			durations.repeat(t.lastDuration)
		}
		if offsets.repeat(uint32(s.offset)); s.offset < 0 {
			signed = 1
		}
		if sizes.add(s.size); s.key {
			keys.add(uint32(i + 1))
		}
	}
	for i, p := range t.pieces {
		if i == 0 || p.samples != t.pieces[i-1].samples {
			counts.add(uint32(i+1), uint32(p.samples), 1)
		}
		if at := base + p.at; wide {
			chunks.add(uint32(at>>32), uint32(at))
		} else {
			chunks.add(uint32(at))
		}
	}
	boxes := [][]byte{full("stsd", 0, 0, be32(1), t.init.Entry), durations.box("stts", 0)}
	if offsets.count > 1 || t.samples[0].offset != 0 {
		boxes = append(boxes, offsets.box("ctts", signed))
	}
	if keys.count < sizes.count { // without the box every sample is a key frame
		boxes = append(boxes, keys.box("stss", 0))
	}
	name := "stco"
	if wide {
		name = "co64"
	}
	return cmaf.Box("stbl", append(boxes, counts.box("stsc", 0), full("stsz", 0, 0, be32(0, sizes.count), sizes.bytes), chunks.box(name, 0))...)
}
