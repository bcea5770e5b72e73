//go:build e2e

package matrix

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	maxSkew = 80 * time.Millisecond
	// audioEdge is how much audio may be missing on either side of a cut, since the tracks are not cut at the same instant.
	audioEdge = 200 * time.Millisecond
	// reportTime is how long an RTP track may take until its sender reports have placed it.
	reportTime = 2 * time.Second
	// maxBFrames can be due before the last frame that precedes a cut.
	maxBFrames = 3
	// maxFreeze is how much a player may skip at once.
	maxFreeze = 2 * time.Second
)

// demands are what an output has to show of the takes that were sent.
type demands struct {
	takes          []take
	loss, liveLoss time.Duration // as in event
	lag            time.Duration // of the senders: by so much the encoders may have been apart
	joinBy         time.Duration // the latest time of the show at which the output may begin
	warning, log   string
	// unreported: tracks begin without a common clock, as in RTP, and have reportTime to get one.
	unreported bool
	audioBy    time.Duration // the time of the show from which audio is demanded
	// screen: the frames are a sample of those that a player has shown in real time. Its audio is not heard.
	screen bool
	// deferred: the last B-frames before a pause may be shown at its end.
	deferred bool
	skip     time.Duration // by how much a player may skip ahead to catch up
	restart  time.Duration // how much audio a transcoder may lose on either side of a cut
}

// faults are a verdict. Each begins with its kind.
type faults []string

func (f *faults) add(format string, args ...any) { *f = append(*f, fmt.Sprintf(format, args...)) }

// judge returns what is wrong with an output.
func (d demands) judge(all []playback) (f faults) {
	var shown []frame
	for _, p := range all {
		if shown = append(shown, p.frames...); p.errors != "" {
			f.add("decoding: %.300q", p.errors)
		}
		if !d.screen {
			d.judgeTimes(&f, p.frames)
		}
		if !d.screen {
			d.judgeAudio(&f, p)
		}
	}
	if len(shown) == 0 {
		return append(f, "loss: there is no video")
	}
	d.judgeOrder(&f, shown)
	d.judgeLoss(&f, shown)
	if !strings.Contains(d.log, d.warning) {
		f.add("warning: %q is not logged", d.warning)
	}
	return f
}

// sent returns the take of each frame.
func (d demands) sent() map[label]int {
	all := make(map[label]int)
	for i, k := range d.takes {
		for _, p := range k {
			if p.video {
				all[p.label] = i
			}
		}
	}
	return all
}

// judgeOrder demands the frames of each encoder once and in order, and each take on the air before the previous one has run out.
func (d demands) judgeOrder(f *faults, shown []frame) {
	sent, next, seen := d.sent(), [2]int{}, make(map[int]bool)
	for i, now := range shown {
		k, ok := sent[now.label]
		if seen[k] = true; !ok || now.number < next[now.encoder] {
			f.add("order: frame %v is repeated, late, or was not sent", now.label)
		}
		next[now.encoder] = now.number + 1
		if before := shown[max(i-1, 0)]; before.encoder != now.encoder && before.captured()-now.captured() > keyInterval+audioEdge+d.lag {
			f.add("order: a takeover goes back from frame %v to %v", before.label, now.label)
		}
	}
	for i, k := range d.takes {
		if !seen[i] {
			f.add("takeover: take %d is never on the air", i)
		} else if k.encoder() == standby && time.Duration(next[standby])*frameTime >= k[len(k)-1].due {
			f.add("takeover: the standby stays on the air to its end")
		}
	}
}

// judgeLoss demands each moment of the show that any encoder has sent.
func (d demands) judgeLoss(f *faults, shown []frame) {
	missing := make(map[int]bool)
	for l := range d.sent() {
		if l.captured() >= min(shown[0].captured(), d.joinBy) {
			missing[l.number] = true
		}
	}
	for i, now := range shown {
		delete(missing, now.number)
		before, excused := shown[max(i-1, 0)], time.Duration(0)
		if before.encoder != now.encoder {
			excused = d.liveLoss + d.lag
		}
		for n := now.number - 1; excused >= frameTime && n >= before.number-maxBFrames; n-- {
			if missing[n] {
				delete(missing, n)
				excused -= frameTime
			}
		}
		for n := -int(maxFreeze / 2 / frameTime); d.screen && n <= int(maxFreeze/2/frameTime); n++ {
			delete(missing, now.number+n)
		}
	}
	switch lost := time.Duration(len(missing))*frameTime - d.skip; {
	case lost > d.loss:
		f.add("loss: %v of video, want %v at most: frames %s", lost, d.loss, ranges(slices.Sorted(maps.Keys(missing))))
	case lost > 0 && !strings.Contains(d.log, "left out"):
		f.add("warning: %v of video are left out without one", lost)
	}
}

// continuous reports whether there is no cut between two frames that are n places apart.
func continuous(a, b frame, n int) bool { return a.encoder == b.encoder && b.number-a.number == n }

// judgeTimes demands that time goes forward, and at the pace of the source between cuts.
func (d demands) judgeTimes(f *faults, frames []frame) {
	for i := 1; i < len(frames); i++ {
		a, b := frames[i-1], frames[i]
		deferred := d.deferred && i+maxBFrames < len(frames) && !continuous(b, frames[i+maxBFrames], maxBFrames)
		if b.at <= a.at || continuous(a, b, 1) && b.at-a.at > frameTime+maxSkew && !d.aligning(b.label) && !deferred {
			f.add("time: frame %v is shown %v after %v", b.label, b.at-a.at, a.label)
		}
	}
}

// judgeAudio demands a beep with each flash, and none elsewhere.
func (d demands) judgeAudio(f *faults, p playback) {
	nearCut := func(i int, distance time.Duration) bool {
		edge := int(distance / frameTime)
		return i < edge || i+edge >= len(p.frames) || !continuous(p.frames[i-edge], p.frames[i+edge], 2*edge) || d.aligning(p.frames[i].label)
	}
	stray := slices.Clone(p.beeps)
	var silent []int
	for i, v := range p.frames {
		if !v.flash() {
			continue
		}
		if j := slices.IndexFunc(stray, func(b beep) bool { return b.pitch == v.pitch() && (b.at-v.at).Abs() <= maxSkew }); j >= 0 {
			stray = slices.Delete(stray, j, j+1)
		} else if !nearCut(i, max(audioEdge, d.restart)) && v.captured() >= d.audioBy && d.beepSent(v.label) {
			silent = append(silent, v.number)
		}
	}
	for _, b := range stray {
		if i := slices.IndexFunc(p.frames, func(v frame) bool { return v.at >= b.at }); !nearCut(i, audioEdge) {
			v := p.frames[i]
			flash := label{number: (v.number/flashEvery-v.pitch()+b.pitch)*flashEvery + firstFlash}
			f.add("lip sync: the beep at frame %v is off by %v", v.label, v.captured()+b.at-v.at-flash.captured())
		}
	}
	if silent != nil {
		f.add("audio: the flashes %v have no beep", silent)
	}
}

// aligning reports whether the audio of a frame's take may still be placed by its arrival.
func (d demands) aligning(l label) bool {
	return d.unreported && slices.ContainsFunc(d.takes, func(k take) bool {
		first := slices.IndexFunc(k, func(p packet) bool { return !p.video })
		return first >= 0 && k.encoder() == l.encoder && l.captured() > k[first].captured-audioEdge && l.captured() < k[first].captured+reportTime
	})
}

func (d demands) beepSent(l label) bool {
	return slices.ContainsFunc(d.takes, func(k take) bool {
		has := func(at time.Duration) bool {
			return slices.ContainsFunc(k, func(p packet) bool { return !p.video && (p.captured-at).Abs() < frameTime/2 })
		}
		return k.encoder() == l.encoder && has(l.captured()-frameTime) && has(l.captured()+beepTime)
	})
}

// ranges writes 1, 2, 3, 7 as "1-3 7".
func ranges(numbers []int) string {
	var text strings.Builder
	for i, n := range numbers {
		if i == 0 || n != numbers[i-1]+1 {
			fmt.Fprint(&text, " ", n)
		} else if i+1 == len(numbers) || numbers[i+1] != n+1 {
			fmt.Fprint(&text, "-", n)
		}
	}
	return strings.TrimSpace(text.String())
}

// String lists the frames; those of the standby from 10000.
func (p playback) String() string {
	var numbers []int
	for _, v := range p.frames {
		numbers = append(numbers, 10000*v.encoder+v.number)
	}
	return fmt.Sprintf("(frames %.300s; %d beeps)", ranges(numbers), len(p.beeps))
}
