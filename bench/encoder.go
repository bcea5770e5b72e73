package bench

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/internal/timing"
)

// The broadcast of a failover.
const (
	frameRate, groupFrames, frameBytes = 30, 45, 4000
	audioRate, audioBytes              = 50, 160
	streamRate                         = frameRate*frameBytes + audioRate*audioBytes // bytes a second

	mediaTimescale = 48_000
	// The trailer of each sample has the time when it was due, and its number. It is text, since zero bytes have a
	// meaning in H.264.
	trailerFormat, trailerSize = "%016x %08x", 25

	// The parameter sets of the video: High profile, 640x360.
	sps = "\x67\x64\x00\x1f\xac\x4c\x22\x05\x01\x7f\xcb\x80\x88\x00" +
		"\x00\x03\x00\x08\x00\x00\x03\x01\xe0\x78\xc1\x90\x8c"
	pps = "\x68\xe8\x43\x0b\x2c\x8b"
	// The content of the audio's dOps: 2 channels, a pre-skip of 312 samples, 48 kHz.
	opusConfig = "\x00\x02\x01\x38\x00\x00\xbb\x80\x00\x00\x00"
)

// mediaTrack is a track of the simulated encoder. Its samples have their codec's framing around filler.
type mediaTrack struct {
	name        string // as "moqmesh publish --media" calls it
	video       bool
	entry       []byte // its sample description
	rate, size  int    // samples a second, and the bytes of each
	keyInterval int    // in samples
	key, delta  []byte // the headers of key frames and of others
}

var mediaTracks = [...]mediaTrack{
	{
		name: "video", rate: frameRate, size: frameBytes, keyInterval: groupFrames,
		video: true, entry: cmaf.VideoEntry("avc1", 640, 360, cmaf.Box("avcC", cmaf.AVCConfig([]byte(sps), []byte(pps)))),
		key:   videoHeader(0x65, sps, pps), // the publisher would add them otherwise, and change the size
		delta: videoHeader(0x41),
	},
	{
		name: "audio", rate: audioRate, size: audioBytes, keyInterval: 1,
		entry: cmaf.AudioEntry("Opus", 2, 48_000, cmaf.Box("dOps", []byte(opusConfig))),
		key:   []byte{0xfc}, // 20 ms of stereo
	},
}

// videoHeader returns the start of a frame: parameter sets, then the NAL header of one slice that fills the rest.
func videoHeader(slice byte, parameterSets ...string) (b []byte) {
	for _, set := range parameterSets {
		b = append(binary.BigEndian.AppendUint32(b, uint32(len(set))), set...)
	}
	return append(binary.BigEndian.AppendUint32(b, uint32(frameBytes-len(b)-4)), slice)
}

// offset is the time from the first sample to the one with this number.
func (m mediaTrack) offset(number int) time.Duration {
	return time.Duration(number) * time.Second / time.Duration(m.rate)
}

func (m mediaTrack) sample(number int, due time.Time) cmaf.Sample {
	duration := mediaTimescale / m.rate
	s := cmaf.Sample{
		DTS: int64(number * duration), PTS: int64(number * duration), Duration: uint32(duration),
		Key: number%m.keyInterval == 0, Payload: bytes.Repeat([]byte{0xff}, m.size),
	}
	if s.Key {
		copy(s.Payload, m.key)
	} else {
		copy(s.Payload, m.delta)
	}
	copy(s.Payload[m.size-trailerSize:], fmt.Sprintf(trailerFormat, due.UnixNano(), number))
	return s
}

// parse returns the samples of a CMAF fragment that a viewer has just received.
func (m mediaTrack) parse(fragment []byte, now time.Time) (samples []received, err error) {
	data := cmaf.Child(fragment, "mdat")
	if len(data) == 0 || len(data)%m.size != 0 {
		return nil, fmt.Errorf("%s: a fragment has %d bytes of media, want samples of %d", m.name, len(data), m.size)
	}
	for payload := range slices.Chunk(data, m.size) {
		var due int64
		var number int
		if _, err := fmt.Sscanf(string(payload[m.size-trailerSize:]), trailerFormat, &due, &number); err != nil {
			return nil, fmt.Errorf("%s: the trailer of a sample: %w", m.name, err)
		}
		sent := time.Unix(0, due)
		samples = append(samples, received{at: now, sent: sent, epoch: sent.Add(-m.offset(number)), number: number})
	}
	return samples, nil
}

// encode writes a fragmented MP4 in real time, as a live encoder does, until ctx ends or a write fails.
func encode(ctx context.Context, w io.Writer) error {
	if err := writeInit(w); err != nil {
		return err
	}
	var next [len(mediaTracks)]int
	var fragment []byte
	began := time.Now()
	for sequence := uint32(1); ; sequence++ {
		i := 0
		if mediaTracks[1].offset(next[1]) < mediaTracks[0].offset(next[0]) {
			i = 1
		}
		due := began.Add(mediaTracks[i].offset(next[i]))
		if err := timing.Sleep(ctx, time.Until(due)); err != nil {
			return err
		}
		samples := []cmaf.Sample{mediaTracks[i].sample(next[i], due)}
		fragment = cmaf.AppendFragment(fragment[:0], sequence, uint32(i+1), samples)
		if _, err := w.Write(fragment); err != nil {
			return err
		}
		next[i]++
	}
}

func writeInit(w io.Writer) error {
	headers := make([]cmaf.TrackHeader, len(mediaTracks))
	for i, m := range mediaTracks {
		headers[i] = cmaf.Recorded.NewTrack(m.video, mediaTimescale, m.entry)
		headers[i].ID = uint32(i + 1)
	}
	_, err := w.Write(cmaf.Recorded.Segment(headers...))
	return err
}
