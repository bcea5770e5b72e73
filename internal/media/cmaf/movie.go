package cmaf

import (
	"encoding/binary"
	"math"
	"slices"

	"golang.org/x/text/language"
)

// Style is what differs between our files without a meaning for players. The bytes of each style must never change: HLS servers
// of different releases give the same init segment under one URL, and a standby's has to equal that of its primary.
type Style struct {
	brands               string // the content of the ftyp
	videoName, audioName string // of the handlers
	audioGroup           uint16 // the alternate group of audio tracks
	anyNextID            bool   // the mvhd does not name an unused track ID
	hasNote              bool   // the moov ends with a free box
}

var (
	// Published is the style of the init segments that package media publishes.
	Published = Style{
		brands: "mp42\x00\x00\x00\x01mp41mp42isomhlsf", videoName: "VideoHandler", audioName: "SoundHandler", audioGroup: 1, anyNextID: true,
	}
	// Recorded is the style of a fragmented file with the tracks of a broadcast.
	Recorded = Style{brands: Published.brands, videoName: Published.videoName, audioName: Published.audioName, audioGroup: 1}

	repackaged  = Style{brands: "iso6\x00\x00\x00\x00iso6mp41", hasNote: true}
	progressive = Style{brands: "isom\x00\x00\x02\x00isomiso2mp41"}
)

// The value 1 in the fixed-point numbers of 32 and 16 bits.
const one, fullVolume = 1 << 16, 1 << 8

// Matrix transforms the pictures of a track for display (section 6.2.2).
type Matrix [9]uint32

var identity = Matrix{one, 0, 0, 0, one, 0, 0, 0, 1 << 30}

// Placement is what a tkhd says about presenting its track (section 8.3.2).
type Placement struct {
	Layer, AlternateGroup, Volume uint16
	Matrix                        Matrix
	Width, Height                 uint32 // in 1/65536 of a pixel
}

// TrackHeader describes a track, without its samples.
type TrackHeader struct {
	ID        uint32
	Video     bool
	Timescale uint32
	Language  string // a tag of BCP 47; "" = undetermined
	Entry     []byte // the sample description, as a whole box
	Placement Placement
}

// NewTrack returns the header of track 1. Video is shown upright, in the size that its entry states.
func (s Style) NewTrack(video bool, timescale uint32, entry []byte) TrackHeader {
	t := TrackHeader{ID: 1, Video: video, Timescale: timescale, Entry: entry, Placement: Placement{Matrix: identity}}
	if video {
		width, height := EntrySize(entry)
		t.Placement.Width, t.Placement.Height = uint32(width)*one, uint32(height)*one
	} else {
		t.Placement.Volume, t.Placement.AlternateGroup = fullVolume, s.audioGroup
	}
	return t
}

// Segment encodes an init segment: the ftyp and moov of a fragmented file.
func (s Style) Segment(tracks ...TrackHeader) []byte { return s.segment(tracks, nil) }

// Segment encodes an init segment of ID, Video, Timescale, Language, Entry and Note.
func (i *Init) Segment() []byte { return i.TurnedSegment(identity) }

// TurnedSegment is Segment for pictures that are turned and mirrored as by a matrix. It takes only the first two rows, since the
// third moves pictures of another size.
func (i *Init) TurnedSegment(like Matrix) []byte {
	const twoRows = 6
	t := repackaged.NewTrack(i.Video, i.Timescale, i.Entry)
	t.ID, t.Language = i.ID, i.Language
	copy(t.Placement.Matrix[:twoRows], like[:])
	return repackaged.segment([]TrackHeader{t}, i.Note)
}

func (s Style) segment(tracks []TrackHeader, note []byte) []byte {
	const timescale, firstDescription = 1000, 1
	noSamples := slices.Concat(full("stts", 0, 0, be32(0)), full("stsc", 0, 0, be32(0)), full("stsz", 0, 0, be32(0, 0)), full("stco", 0, 0, be32(0)))
	var traks, trexes []byte
	var lastID uint32
	for _, t := range tracks {
		traks = append(traks, s.trak(t, contents{tables: noSamples})...)
		trexes = append(trexes, full("trex", 0, 0, be32(t.ID, firstDescription, 0, 0, 0))...)
		lastID = max(lastID, t.ID)
	}
	var free []byte
	if s.hasNote {
		free = Box("free", note)
	}
	return s.head(s.mvhd(timescale, duration{}, lastID), traks, Box("mvex", trexes), free)
}

// head encodes an ftyp, and a moov of boxes.
func (s Style) head(boxes ...[]byte) []byte {
	return append(Box("ftyp", []byte(s.brands)), Box("moov", boxes...)...)
}

// duration is that of a movie, a track or its media. A fragmented file states none, in boxes of version 0.
type duration struct {
	stated bool
	units  int64
}

// timedBox encodes an mvhd, tkhd or mdhd. Each begins with the times of creation and change, which stay 0, and has fields before
// and after its duration.
func timedBox(name string, flags uint32, before []byte, d duration, after ...[]byte) []byte {
	if d.stated {
		return full(name, 1, flags, be64(0), be64(0), before, be64(d.units), slices.Concat(after...))
	}
	return full(name, 0, flags, be32(0, 0), before, be32(0), slices.Concat(after...))
}

// mvhd encodes the movie header (section 8.2.2).
func (s Style) mvhd(timescale uint32, d duration, lastID uint32) []byte {
	const rate, reserved, predefined = one, 10, 24
	nextID := lastID + 1
	if s.anyNextID {
		nextID = math.MaxUint32
	}
	return timedBox("mvhd", 0, be32(timescale), d,
		be32(rate), be16(fullVolume), make([]byte, reserved), be32(identity[:]...), make([]byte, predefined), be32(nextID))
}

// contents is what a trak says about its samples.
type contents struct {
	inMovie, ofMedia duration // in the timescales of the movie and of the track
	edts             []byte   // a whole box, or nil
	tables           []byte   // the boxes of the stbl that follow the stsd
}

// trak encodes a track (sections 8.3 to 8.7).
func (s Style) trak(t TrackHeader, c contents) []byte {
	const enabledInMovie, inThisFile = 3, 1 // flags of tkhd and url
	handler, name, mediaHeader := "soun", s.audioName, full("smhd", 0, 0, be32(0))
	if t.Video {
		handler, name, mediaHeader = "vide", s.videoName, full("vmhd", 0, 1, be32(0, 0))
	}
	p := t.Placement
	code, elng := languageFields(t.Language)
	return Box("trak",
		timedBox("tkhd", enabledInMovie, be32(t.ID, 0), c.inMovie,
			be32(0, 0), be16(p.Layer, p.AlternateGroup, p.Volume, 0), be32(p.Matrix[:]...), be32(p.Width, p.Height)),
		c.edts,
		Box("mdia",
			timedBox("mdhd", 0, be32(t.Timescale), c.ofMedia, be16(code, 0)),
			full("hdlr", 0, 0, be32(0), []byte(handler), be32(0, 0, 0), []byte(name+"\x00")),
			elng,
			Box("minf",
				mediaHeader,
				Box("dinf", full("dref", 0, 0, be32(1), full("url ", 0, inThisFile))),
				Box("stbl", full("stsd", 0, 0, be32(1), t.Entry), c.tables))))
}

// languageFields returns the three letters of ISO 639-2/T for an mdhd, in 5 bits each, and an elng box if those cannot say it all
// (sections 8.4.2 and 8.4.6).
func languageFields(tag string) (code uint16, elng []byte) {
	base, _, _ := language.Make(tag).Raw()
	letters := base.ISO3()
	if LanguageTag(letters) != tag {
		elng = full("elng", 0, 0, []byte(tag+"\x00"))
	}
	return uint16(letters[0]&31)<<10 | uint16(letters[1]&31)<<5 | uint16(letters[2]&31), elng
}

// full encodes a box with a version and flags.
func full(name string, version, flags uint32, content ...[]byte) []byte {
	return Box(name, append([][]byte{be32(version<<24 | flags)}, content...)...)
}

func be16(values ...uint16) (b []byte) {
	for _, v := range values {
		b = binary.BigEndian.AppendUint16(b, v)
	}
	return b
}

func be32(values ...uint32) []byte { return append32(nil, values...) }

func be64(v int64) []byte { return binary.BigEndian.AppendUint64(nil, uint64(v)) }

func append32(b []byte, values ...uint32) []byte {
	for _, v := range values {
		b = binary.BigEndian.AppendUint32(b, v)
	}
	return b
}
