package encode

import (
	"cmp"
	"errors"
	"slices"

	"github.com/moqmesh/moqmesh/internal/media/cmaf"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

// stamper gives what comes out of ffmpeg the times and groups of what went in.
type stamper interface {
	// in notes a sample of the source, and returns its time for ffmpeg; errUndecodable = leave it out.
	in(Sample) (ms int64, err error)
	// out returns the sample for a packet of ffmpeg; ok is false if it has none.
	out(ffmpeg.Packet) (s Sample, ok bool)
}

const (
	// maxStep is the largest difference between the times of two samples that is not a jump, in milliseconds.
	maxStep = 5000
	// resumeStep replaces a jump in video. It leaves room for pictures that are shown before the one that jumps.
	resumeStep = 1000
	// maxPending bounds the samples that ffmpeg has not returned yet. Its pipe holds fewer.
	maxPending = 8192
	// maxPendingCaptions bounds the bytes of their captions. Television has 1,200 a second.
	maxPendingCaptions = 1 << 20
)

var (
	errJump        = errors.New("the source's time has jumped")
	errUndecodable = errors.New("the picture refers to one before the first")
	errCaptions    = errors.New("the source has more than 1 MiB of captions at once")
	errNoMedia     = errors.New("ffmpeg returns nothing: the source may be damaged, or the host overloaded")
)

func rescale(n, from, to int64) int64 { return n/from*to + n%from*to/from }

// videoStamper identifies pictures by their time. ffmpeg gets times that are distinct, have no jumps, and are even
// for key frames. Each picture also gets back its captions.
type videoStamper struct {
	timescale    int64
	captions     func(frame []byte) []byte // returns those of a frame of the source, as captionsOf does
	captionBytes int                       // in pending
	offset       int64                     // from the source's milliseconds to ffmpeg's
	latest       int64                     // of those for ffmpeg; 0 = none yet
	begun        bool                      // the first key frame has come back
	pending      []picture                 // ordered by time
}

type picture struct {
	ms     int64
	Sample // its payload is only the captions
}

func (v *videoStamper) in(s Sample) (int64, error) {
	if len(v.pending) == maxPending {
		return 0, errNoMedia
	}
	ms := rescale(s.PTS, v.timescale, 1000) + v.offset
	if step := ms - v.latest; v.latest == 0 || step > maxStep || step < -maxStep || s.Key && step <= 1 {
		resumed := v.latest + resumeStep
		ms, v.offset = resumed, v.offset+resumed-ms
	}
	if ms < resumeStep || v.latest == 0 && !s.Key {
		return 0, errUndecodable
	}
	if ms &^= 1; !s.Key {
		ms++
	}
	at, taken := v.find(ms)
	for ; taken; at, taken = v.find(ms) {
		ms += 2
	}
	s.Payload = v.captions(s.Payload)
	v.captionBytes += len(s.Payload)
	if v.captionBytes > maxPendingCaptions {
		return 0, errCaptions
	}
	v.pending, v.latest = slices.Insert(v.pending, at, picture{ms, s}), max(v.latest, ms)
	return ms, nil
}

func (v *videoStamper) find(ms int64) (int, bool) {
	return slices.BinarySearchFunc(v.pending, ms, func(p picture, ms int64) int { return cmp.Compare(p.ms, ms) })
}

// out returns nothing if the first picture could not be decoded, since ffmpeg then misplaces all key frames.
func (v *videoStamper) out(p ffmpeg.Packet) (Sample, bool) {
	at := slices.IndexFunc(v.pending, func(pending picture) bool { return pending.ms&ffmpeg.TimeMask == p.Time })
	if v.begun = v.begun || at == 0; at < 0 || !v.begun {
		return Sample{}, false
	}
	s := v.pending[at].Sample
	var captions []byte
	for _, done := range v.pending[:at+1] { // earlier ones could not be decoded, but their text is still needed
		captions = append(captions, done.Payload...)
	}
	v.pending, v.captionBytes = slices.Delete(v.pending, 0, at+1), v.captionBytes-len(captions)
	s.DTS, s.Key, s.Payload = s.PTS, p.Key, withCaptions(p.Data, captions)
	return s, true
}

// aacFrame is the number of samples in a packet of AAC-LC.
const aacFrame = 1024

// audioStamper counts samples from the source's first. Its times are in units of [ffmpeg.SampleRate].
type audioStamper struct {
	timescale   int64
	first, last int64
	next        int64      // of the packet that ffmpeg returns next
	groups      []boundary // from that of the last packet on
}

type boundary struct {
	group uint64
	time  int64
}

func (a *audioStamper) in(s Sample) (int64, error) {
	const perMs = ffmpeg.SampleRate / 1000
	time := rescale(s.PTS, a.timescale, ffmpeg.SampleRate)
	if a.groups == nil {
		a.first, a.last, a.next = time, time, time-aacFrame // ffmpeg's encoder begins with a packet of padding
	}
	switch step := (time - a.last) / perMs; {
	case step > maxStep || step < -maxLag.Milliseconds():
		return 0, errJump
	case len(a.groups) == maxPending:
		return 0, errNoMedia
	case a.groups == nil || a.groups[len(a.groups)-1].group != s.Group:
		a.groups = append(a.groups, boundary{s.Group, time})
	}
	a.last = max(a.last, time)
	return max(time-a.first, 0) / perMs, nil
}

func (a *audioStamper) out(p ffmpeg.Packet) (Sample, bool) {
	time := a.next
	if a.next += aacFrame; a.groups == nil || time < a.first {
		return Sample{}, false
	}
	for len(a.groups) > 1 && a.groups[1].time <= time {
		a.groups = a.groups[1:]
	}
	return Sample{cmaf.Sample{DTS: time, PTS: time, Duration: aacFrame, Key: true, Payload: p.Data}, a.groups[0].group}, true
}
