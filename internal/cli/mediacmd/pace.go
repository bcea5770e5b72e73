package mediacmd

import (
	"time"

	"github.com/moqmesh/moqmesh/media"
)

const (
	// lead is how far a pipe may run ahead of its time. What comes live never does; a file that is poured into it has to wait.
	lead = 3 * time.Second
	// A step of the time is a leap, and is not waited for, beyond liveLeap in a live source and beyond fileLeap in a file.
	liveLeap, fileLeap = time.Second, 10 * time.Second
	// rewind is how far the time of a track goes back when its source begins anew.
	rewind = time.Second
)

// pace says when the samples of a film are due.
type pace struct {
	ahead time.Duration // how much sooner than it is due something may come; 0 = the source is a file

	zero   time.Time     // when the source's time was 0; zero = there has been no sample
	newest time.Duration // of all samples
	waited time.Time     // when the last one that was too early was due
	tracks map[*media.Track]beat
}

// beat is the time of a track's last sample, and how long that one is expected to last.
type beat struct{ at, lasts time.Duration }

// delay returns how long a sample has to wait.
func (p *pace) delay(now time.Time, t *media.Track, s media.Sample) time.Duration {
	at, lasts := t.Time(s.DTS), t.Time(int64(s.Duration))
	before, known := p.tracks[t]
	if !known {
		before.at = p.newest
	}
	if p.zero.IsZero() || at < before.at-rewind || at < p.newest-fileLeap { // it begins, anew
		p.zero, p.newest, before.at = now.Add(-at), at, at
	}
	step, early := max(at-p.newest, 0), p.zero.Add(at).Sub(now)
	leap := fileLeap
	if live := p.ahead > 0 && now.Sub(p.waited) > p.ahead; live {
		leap = liveLeap
	}
	var forgiven time.Duration
	if slides := t.Video && step <= 2*max(lasts, before.lasts); step > leap && !slides {
		forgiven = step
	} else if lasts = max(lasts, at-before.at); p.ahead > 0 { // a live source may have a faster clock than ours
		forgiven = step / 1000
	}
	forgiven = min(forgiven, max(early, 0))
	if p.tracks == nil {
		p.tracks = make(map[*media.Track]beat)
	}
	p.zero, p.newest, p.tracks[t] = p.zero.Add(-forgiven), max(p.newest, at), beat{at, lasts}
	wait := max(early-forgiven-p.ahead, 0)
	if wait > 0 {
		p.waited = now.Add(wait)
	}
	return wait
}
