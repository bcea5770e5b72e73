package cmaf

import (
	"encoding/binary"

	"golang.org/x/text/language"
)

func be32(values ...uint32) (b []byte) {
	for _, v := range values {
		b = binary.BigEndian.AppendUint32(b, v)
	}
	return b
}

// VideoEntry encodes a visual sample entry around its boxes (section 12.1.3).
func VideoEntry(format string, width, height uint16, boxes []byte) []byte {
	const dpi72 = 72 << 16
	return Box(format, be32(0, 1, 0, 0, 0, 0, uint32(width)<<16|uint32(height), dpi72, dpi72, 0), []byte{0, 1}, make([]byte, 32), be32(0x18_ffff), boxes)
}

// Size returns the width and height in the sample entry of video.
func (i *Init) Size() (width, height int) {
	f := fields{b: i.Entry}
	f.uint(32)
	return int(f.uint(2)), int(f.uint(2))
}

// LanguageBoxes returns the track's language as the last four bytes of an mdhd, and an elng box if those cannot say it all.
func (i *Init) LanguageBoxes() (mdhd, elng []byte) {
	base, _, _ := language.Make(i.Language).Raw()
	code := base.ISO3()
	if LanguageTag(code) != i.Language {
		elng = Box("elng", be32(0), []byte(i.Language+"\x00"))
	}
	return be32(uint32(code[0]&31)<<26 | uint32(code[1]&31)<<21 | uint32(code[2]&31)<<16), elng
}

// Segment encodes an init segment of ID, Video, Timescale, Language, Entry and Note.
func (i *Init) Segment() []byte {
	const one, enabledInMovie = 1 << 16, 3
	matrix := be32(one, 0, 0, 0, one, 0, 0, 0, 1<<30)
	handler, header, volume, size := "soun", Box("smhd", be32(0, 0)), uint32(1<<24), be32(0, 0)
	if width, height := i.Size(); i.Video {
		handler, header, volume, size = "vide", Box("vmhd", be32(1, 0, 0)), 0, be32(uint32(width)<<16, uint32(height)<<16)
	}
	code, elng := i.LanguageBoxes()
	tables := Box("stbl", Box("stsd", be32(0, 1), i.Entry), Box("stts", be32(0, 0)), Box("stsc", be32(0, 0)), Box("stsz", be32(0, 0, 0)), Box("stco", be32(0, 0)))
	return append(Box("ftyp", []byte("iso6\x00\x00\x00\x00iso6mp41")), Box("moov",
		Box("mvhd", be32(0, 0, 0, 1000, 0, one, 1<<24, 0, 0), matrix, make([]byte, 24), be32(i.ID+1)),
		Box("trak",
			Box("tkhd", be32(enabledInMovie, 0, 0, i.ID, 0, 0, 0, 0, 0, volume), matrix, size),
			Box("mdia",
				Box("mdhd", be32(0, 0, 0, i.Timescale, 0), code), Box("hdlr", be32(0, 0), []byte(handler), make([]byte, 13)), elng,
				Box("minf", header, Box("dinf", Box("dref", be32(0, 1), Box("url ", be32(1)))), tables))),
		Box("mvex", Box("trex", be32(0, i.ID, 1, 0, 0, 0))),
		Box("free", i.Note))...)
}
