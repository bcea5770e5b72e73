package container

import (
	"bytes"
	"cmp"

	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/mpeg4audio"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/media/silence"
	"github.com/moqmesh/moqmesh/media"
)

// Reader makes samples of the frames of a track. One goroutine uses it.
type Reader struct {
	init      *cmaf.Init
	container string
	format    videoFormat
	shortNALs bool // their lengths have less than four bytes, as the init segment says
	clock     decodeClock
	audio     silence.Frame
}

// NewReader returns a reader for the track of an init segment.
func NewReader(init *cmaf.Init) *Reader {
	r := &Reader{init: init, container: catalog.CMAF}
	if Repackaged(init) {
		r.container, r.format = string(init.Note[len(notePrefix):]), videoFormats[init.Format()]
		config := init.EntryBox(r.format.config)
		sps := sequenceParameters(r.format.codec, config)
		r.shortNALs = sps != nil && config[lengthSizeAt[r.format.codec]]&3 != 3
		r.clock = newDecodeClock(r.format.codec, sps, init.Timescale)
		r.audio, _ = silence.For(init)
	}
	return r
}

// Samples appends the samples of a frame to dst, or those before an error. Their payloads can alias the frame. A frame that only
// marks a time has none.
//
// Decode times depend on the earlier frames of the same group, and on nothing else. Payloads depend only on the frame.
func (r *Reader) Samples(dst []cmaf.Sample, f Frame) ([]cmaf.Sample, error) {
	if r.container == catalog.CMAF {
		return r.init.Samples(dst, f.Payload)
	}
	if f.Index == 0 {
		r.clock.begun = false
	}
	f, err := unwrap(r.container, r.format, f)
	if err != nil || len(f.Payload) == 0 {
		return dst, err
	}
	pts, ok := f.Time(r.init.Timescale)
	if !ok {
		return dst, errHeader
	}
	s := cmaf.Sample{DTS: pts, PTS: pts, Key: f.Index == 0 || !r.init.Video}
	if !r.init.Video {
		const usualAAC = 1024 // for layouts that have no silent frame
		s.Payload, s.Duration = r.audioPayload(f.Payload), cmp.Or(uint32(r.audio.Length(f.Payload)), usualAAC)
		return append(dst, s), nil
	}
	if s.Payload, err = r.videoPayload(f.Payload); err != nil || len(s.Payload) == 0 {
		return dst, err
	}
	s.DTS, s.Duration = r.clock.next(pts)
	return append(dst, s), nil
}

// audioPayload removes the ADTS header that WebCodecs gives AAC without a description.
func (r *Reader) audioPayload(b []byte) []byte {
	var packets mpeg4audio.ADTSPackets
	if len(b) > 1 && b[0] == 0xff && b[1]&0xf6 == 0xf0 && r.init.Format() == "mp4a" && packets.Unmarshal(b) == nil && len(packets) == 1 {
		return packets[0].AU
	}
	return b
}

// videoPayload returns a frame as MP4 has it. Parameter sets stay in it, since they can differ from those of the init segment.
func (r *Reader) videoPayload(b []byte) ([]byte, error) {
	if r.format.codec == media.AV1 { // without its temporal delimiter (AV1 in ISOBMFF, section 2.4)
		return bytes.TrimPrefix(b, []byte{0x12, 0}), nil
	}
	if !r.format.hasNALUnits() || r.shortNALs {
		return b, nil
	}
	units, err := r.format.codec.Split(b)
	if err != nil {
		return nil, err
	}
	return h264.AVCC(units).Marshal()
}
