package media

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/av1"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4/seekablebuffer"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"
)

// Where the boxes of an init segment are. The library writes all of them in version 0.
var (
	tkhdPath = []string{"moov", "trak", "tkhd"}
	mdhdPath = []string{"moov", "trak", "mdia", "mdhd"}
	stsdPath = []string{"moov", "trak", "mdia", "minf", "stbl", "stsd"}
	trexPath = []string{"moov", "mvex", "trex"}
	mvhdPath = []string{"moov", "mvhd"}
)

// libraryInit encodes the ftyp and moov of a fragmented MP4 with one track.
func libraryInit(timescale uint32, codec codecs.Codec) ([]byte, error) {
	c, isAV1 := codec.(*codecs.AV1)
	if isAV1 {
		codec = &codecs.AV1{SequenceHeader: plainSequenceHeader(c.SequenceHeader)}
	}
	var buf seekablebuffer.Buffer
	if err := (&fmp4.Init{Tracks: []*fmp4.InitTrack{{ID: 1, TimeScale: timescale, Codec: codec}}}).Marshal(&buf); err != nil {
		return nil, fmt.Errorf("describe track: %w", err)
	}
	if !isAV1 {
		return buf.Bytes(), nil
	}
	obu, _ := av1.Bitstream{c.SequenceHeader}.Marshal() // the library has accepted its first byte
	return rewriteVideoEntry(buf.Bytes(), func(inside []byte) []byte {
		return rewrite(inside, []string{"av1C"}, func(av1C []byte) []byte { return slices.Concat(av1C[:av1CFields], obu) })
	}), nil
}

// rewrite returns boxes in which the content of those at a path has been changed.
func rewrite(b []byte, path []string, change func(content []byte) []byte) (out []byte) {
	if len(path) == 0 {
		return change(b)
	}
	for name, content := range boxes(b) {
		if name == path[0] {
			content = rewrite(content, path[1:], change)
		}
		out = append(out, box(name, content)...)
	}
	return out
}

// rewriteVideoEntry changes the boxes in the sample entry of an init segment that we have written.
func rewriteVideoEntry(init []byte, change func(inside []byte) []byte) []byte {
	return rewrite(init, stsdPath, func(stsd []byte) []byte {
		name, entry := string(stsd[12:16]), stsd[16:]
		return slices.Concat(stsd[:8], box(name, entry[:videoEntry], change(entry[videoEntry:])))
	})
}

// setFields overwrites fields of 32 bits in a box of an init segment that we have written.
func setFields(init []byte, path []string, offset int, values ...uint32) []byte {
	return rewrite(init, path, func(b []byte) []byte {
		b = bytes.Clone(b)
		for i, v := range values {
			binary.BigEndian.PutUint32(b[offset+4*i:], v)
		}
		return b
	})
}

// joinInits makes one head of init segments that we have written. Their tracks get IDs from 1, and these timescales.
func joinInits(inits [][]byte, timescales []uint32) []byte {
	const tkhdID, mdhdTimescale, trexID, mvhdNextID = 12, 12, 4, 96
	var traks, trexes []byte
	for i, init := range inits {
		init = setFields(init, tkhdPath, tkhdID, uint32(i+1))
		init = setFields(init, mdhdPath, mdhdTimescale, timescales[i])
		init = setFields(init, trexPath, trexID, uint32(i+1))
		traks = append(traks, box("trak", child(init, "moov", "trak"))...)
		trexes = append(trexes, child(init, "moov", "mvex")...)
	}
	mvhd := child(setFields(inits[0], mvhdPath, mvhdNextID, uint32(len(inits)+1)), mvhdPath...)
	return slices.Concat(box("ftyp", child(inits[0], "ftyp")), box("moov", box("mvhd", mvhd), traks, box("mvex", trexes)))
}

// orient gives a track of pictures the rotation and reflection of a tkhd's matrix (ISO/IEC 14496-12, section 6.2.2).
func (t *Track) orient(tkhd []byte) {
	const tkhdMatrix = 40
	f, size, _ := fullBox(tkhd)
	f.take(3*size + 24)
	var m [9]uint32
	for i := range m {
		m[i] = f.uint32()
	}
	a, b, c, d := float64(int32(m[0])), float64(int32(m[1])), float64(int32(m[3])), float64(int32(m[4]))
	if t.Flip = a*d < b*c; t.Flip {
		a = -a
	}
	switch {
	case a*a < b*b && b > 0:
		t.Rotation = 90
	case a*a < b*b:
		t.Rotation = 270
	case a < 0:
		t.Rotation = 180
	}
	if t.Rotation != 0 || t.Flip {
		t.Init = setFields(t.Init, tkhdPath, tkhdMatrix, m[:]...)
	}
}
