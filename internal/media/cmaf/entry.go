package cmaf

import (
	"bytes"

	"golang.org/x/text/language"
)

// The transfer characteristics of HDR (ITU-T H.273, table 3).
const TransferPQ, TransferHLG = 16, 18

// The sizes of the fields that precede the boxes of a sample entry, with its header (sections 12.1.3 and 12.2.3).
const videoFields, audioFields = 8 + 78, 8 + 28

// Format returns the type of the sample entry, such as "avc1" or "Opus".
func (i *Init) Format() string { return string(i.Entry[4:8]) }

// EntryBox returns the content of a box in the sample entry, such as avcC, or nil.
func (i *Init) EntryBox(name string) []byte { return Child(i.entryBoxes(), name) }

func (i *Init) entryBoxes() []byte {
	if i.Video {
		return i.Entry[min(videoFields, len(i.Entry)):]
	}
	return i.Entry[min(audioFields, len(i.Entry)):]
}

// Size returns the width and height in the sample entry of video.
func (i *Init) Size() (width, height int) { return EntrySize(i.Entry) }

// EntrySize returns the width and height in a visual sample entry, which is a whole box.
func EntrySize(entry []byte) (width, height int) {
	f := Fields{Rest: entry}
	f.Uint(32)
	return int(f.Uint(2)), int(f.Uint(2))
}

// Audio returns the sample rate and the channels as the sample entry of audio has them. A codec's own configuration overrides both.
func (i *Init) Audio() (rate, channels int) {
	f := Fields{Rest: i.Entry}
	f.Uint(24)
	channels = int(f.Uint(2))
	f.Uint(6)
	return int(f.Uint(2)), channels
}

// ESDS returns the object type and the decoder's configuration of an mp4a entry (ISO/IEC 14496-1, section 7.2.6); 0 = it has none.
func (i *Init) ESDS() (objectType byte, config []byte) {
	const stream, decoder, specific = 3, 4, 5
	f, _, _ := FullBox(i.EntryBox("esds"))
	f.enter(stream)
	flags := f.Uint(3)
	if flags&0x80 != 0 { // the stream that it depends on
		f.Uint(2)
	}
	if flags&0x40 != 0 { // a URL
		f.Uint(int(f.Uint(1)))
	}
	if flags&0x20 != 0 { // the stream with its clock
		f.Uint(2)
	}
	f.enter(decoder)
	objectType = byte(f.Uint(1))
	f.Uint(12)
	f.enter(specific)
	return objectType, f.Rest
}

// enter narrows f to the content of the next descriptor, or to nothing if that has another tag.
func (f *Fields) enter(tag uint64) {
	found, size := f.Uint(1), 0
	for range 4 {
		c := int(f.Uint(1))
		if size = size<<7 | c&0x7f; c < 0x80 {
			break
		}
	}
	f.Rest = f.Rest[:min(size, len(f.Rest))]
	if found != tag {
		f.Rest = nil
	}
}

func (i *Init) transfer() int {
	const unspecified = 2
	for name, b := range Boxes(i.entryBoxes()) { // there can be one with an ICC profile, too
		if name == "colr" && len(b) >= 8 && (string(b[:4]) == "nclx" || string(b[:4]) == "nclc") && b[7] != unspecified {
			return int(b[7])
		}
	}
	if b := i.EntryBox("vpcC"); len(b) > 8 && b[0] == 1 && b[8] != unspecified {
		return int(b[8])
	}
	return 0
}

// languageOf reads the elng of a track, or else the three letters of its mdhd (sections 8.4.6 and 8.4.2).
func languageOf(mdia []byte) string {
	f, _, _ := FullBox(Child(mdia, "elng"))
	if tag := LanguageTag(string(bytes.TrimRight(f.Rest, "\x00"))); tag != "" {
		return tag
	}
	f, size, _ := FullBox(Child(mdia, "mdhd"))
	f.Uint(3*size + 4)
	code := f.Uint(2)
	return LanguageTag(string([]byte{byte(code>>10&31) + 0x60, byte(code>>5&31) + 0x60, byte(code&31) + 0x60}))
}

// LanguageTag returns the BCP 47 form of a tag or of a code of ISO 639, such as "de" for "ger"; "" = undetermined or invalid.
func LanguageTag(code string) string {
	const longest = 64
	if len(code) > longest {
		return ""
	}
	tag, err := language.Parse(code)
	if err != nil || tag.IsRoot() {
		return ""
	}
	return tag.String()
}
