//go:build e2e

package matrix

import (
	"cmp"
	"slices"
	"testing"
	"time"
)

const (
	showTime  = 24 * time.Second
	eventTime = 8 * time.Second // readers have that long to join
	// hangUpTime is in the middle of a group.
	hangUpTime = eventTime + 13*frameTime
	// lookahead is how many frames the encoder holds back when its input pauses.
	lookahead = 12

	// regular has a key frame for each keyInterval.
	regular = "-preset veryfast -g 25 -sc_threshold 0 -b_strategy 0"
)

// event is something that happens to a broadcast.
type event struct {
	name, what string
	script     func(studio) []take
	// loss bounds the video that was sent and is missing. liveLoss is added at each takeover, for outputs that do not follow the
	// timeline.
	loss, liveLoss time.Duration
	warning        string // must be logged
	audio          string // its codec; "" = that of the way in
	pauses         bool   // the video does, within a group
}

var events = []event{
	{name: "nothing", what: "one steady encoder", script: func(s studio) []take { return []take{s.steady(primary)} }},
	{
		name: "reconnect", what: "the encoder hangs up, and is back 2 s later with new timestamps, 0.4 s before a key frame",
		loss: 400 * time.Millisecond, warning: "before the first key frame",
		script: func(s studio) []take {
			all := s.steady(primary)
			return []take{all.between(0, hangUpTime), all.between(eventTime+2600*time.Millisecond, showTime)}
		},
	},
	{
		name: "takeover", what: "the primary hangs up, a standby takes over, and the primary returns", liveLoss: time.Second,
		script: func(s studio) []take {
			all := s.steady(primary)
			return []take{all.between(0, hangUpTime), s.steady(standby).between(3*time.Second, 21*time.Second), all.between(14*time.Second, showTime)}
		},
	},
	{name: "audio starts", what: "the audio begins 8 s after the video", script: func(s studio) []take {
		return []take{s.steady(primary).mute(0, eventTime)}
	}},
	{name: "audio ends", what: "the audio ends 16 s before the video", script: func(s studio) []take {
		return []take{s.steady(primary).mute(eventTime, showTime)}
	}},
	{name: "audio holes", what: "0.11 s of audio are missing, and later 2 s", script: func(s studio) []take {
		return []take{s.steady(primary).mute(eventTime-110*time.Millisecond, eventTime).mute(12*time.Second, 14*time.Second)}
	}},
	{name: "new format", what: "the parameter sets change, and later the size", script: func(s studio) []take {
		first, second, third := s.steady(primary), s.record(primary, regular+" -coder cavlc -crf 18"), s.record(primary, regular+" -s 128x64")
		return []take{slices.Concat(first.between(0, eventTime), second.between(eventTime, 2*eventTime), third.between(2*eventTime, showTime))}
	}},
	{name: "clock step", what: "the audio's timestamps jump ahead by 0.7 s", warning: "clock has stepped", script: func(s studio) []take {
		return []take{s.steady(primary).shift(func(p packet) time.Duration {
			if p.video || p.due < eventTime {
				return 0
			}
			return 700 * time.Millisecond
		})}
	}},
	{name: "clock drift", what: "the video's clock is 0.5 % faster than the audio's", warning: "audio: its clock", script: func(s studio) []take {
		return []take{s.steady(primary).shift(func(p packet) time.Duration {
			if !p.video {
				return 0
			}
			return p.due / 200
		})}
	}},
	{name: "long groups", what: "x264's defaults: a key frame at a scene cut after 1.2 s, and then every 10 s", script: func(s studio) []take {
		return []take{s.defaults().between(0, showTime)}
	}},
	{name: "video pauses", pauses: true, what: "the video input pauses for 2 s and later for 4 s, while the encoder holds back 12 frames", script: func(s studio) []take {
		const pauses = ` -vf select=not(between(n\,211\,260)+between(n\,350\,449)) -fps_mode passthrough` // among B-frames, and at a key frame
		return []take{s.record(primary, regular+pauses).between(0, showTime).holdBack(lookahead)}
	}},
	{name: "still pictures", pauses: true, what: "slides without audio: 3 s of video, and then nothing for 4 s, again and again", script: func(s studio) []take {
		const slides = ` -bf 0 -vf select=lt(mod(n\,175)\,75) -fps_mode passthrough`
		return []take{s.record(primary, regular+slides).between(0, showTime).mute(0, showTime)}
	}},
}

// take is what an encoder sends over one connection, in order.
type take []packet

// studio encodes the show in the codecs of a way in.
type studio struct {
	t      *testing.T
	webRTC bool   // Opus, and no B-frames
	audio  string // overrides the codec of the way in
}

func (s studio) record(encoder int, options string) take {
	audio := aacCodec
	if s.webRTC {
		options, audio = options+" -bf 0", "opus"
	}
	all := take(slices.Concat(encodeVideo(s.t, encoder, options), encodeAudio(s.t, cmp.Or(s.audio, audio))))
	slices.SortStableFunc(all, func(a, b packet) int { return cmp.Compare(a.due, b.due) })
	return all.between(0, sourceTime)
}

func (s studio) steady(encoder int) take { return s.record(encoder, regular).between(0, showTime) }

func (s studio) defaults() take {
	all := s.record(primary, "")
	var keys []int
	for _, p := range all {
		if p.video && p.key {
			keys = append(keys, p.label.number)
		}
	}
	if want := []int{0, 30, 280, 530, 780, 1030}; !slices.Equal(keys, want) {
		s.t.Fatalf("x264 has made the key frames %v, want %v", keys, want)
	}
	return all
}

func (k take) without(drop func(packet) bool) take { return slices.DeleteFunc(slices.Clone(k), drop) }

func (k take) between(from, to time.Duration) take {
	return k.without(func(p packet) bool { return p.due < from || p.due >= to })
}

func (k take) mute(from, to time.Duration) take {
	return k.without(func(p packet) bool { return !p.video && p.due >= from && p.due < to })
}

// holdBack sends the last frames before each pause of the video only when that is over.
func (k take) holdBack(frames int) take {
	k = slices.Clone(k)
	var video []*packet
	for i := range k {
		if p := &k[i]; p.video {
			if n := len(video); n >= frames && p.due-video[n-1].due > keyInterval {
				for _, held := range video[n-frames:] {
					held.due = p.due
				}
			}
			video = append(video, p)
		}
	}
	slices.SortStableFunc(k, func(a, b packet) int { return cmp.Compare(a.due, b.due) })
	return k
}

// shift changes timestamps, but not when packets are sent.
func (k take) shift(by func(packet) time.Duration) take {
	k = slices.Clone(k)
	for i, p := range k {
		k[i].pts, k[i].dts = p.pts+by(p), p.dts+by(p)
	}
	return k
}

func (k take) firstFrame() packet {
	return k[slices.IndexFunc(k, func(p packet) bool { return p.video })]
}
func (k take) encoder() int { return k.firstFrame().label.encoder }

// size is the bytes of all that can be decoded, as in MP4.
func (k take) size() (n int) {
	keyed := false
	for _, p := range k {
		if keyed = keyed || p.video && p.key; !p.video {
			n += len(p.units[0])
		} else if keyed {
			n += 4*len(p.units) + len(slices.Concat(p.units...))
		}
	}
	return n
}
