package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// film publishes what a source of pictures and sound brings, at its own pace.
type film struct {
	ctx      context.Context
	b        *moq.Broadcast
	announce func()
	meter    *meter
	ahead    time.Duration // how much sooner than it is due something may come
	log      *slog.Logger  // nil = silent

	mu     sync.Mutex    // guards w and closed
	w      *media.Writer // nil before there is anything to announce
	closed bool

	begun  bool
	zero   time.Time     // when the source's time was 0
	last   time.Duration // of the sample before
	newest time.Duration // of all samples of a file

	shift time.Duration          // the length of the earlier passes of a loop
	spans map[*media.Track]*span // of this pass; nil = no loop
}

// span is the decode time that the samples of a track cover.
type span struct{ first, last, end int64 }

// lead is how far a pipe may run ahead of its time. What comes live never does; a file that is poured into it has to wait.
const lead = 3 * time.Second

// play publishes a film until it ends, or for ever with --loop. A read cannot be interrupted: when ctx ends first, the goroutine
// that reads is left to the end of the process.
func (p *publish) play(ctx context.Context, b *moq.Broadcast, announce func(), m *meter, log *slog.Logger, in io.Reader) error {
	f := &film{ctx: ctx, b: b, announce: announce, meter: m, ahead: lead, log: log}
	file, isFile := in.(*os.File)
	if isFile {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			f.ahead = 0
		}
	}
	var again io.Seeker
	if p.loop {
		again = file
	}
	done := make(chan error, 1)
	go func() { done <- f.reel(in, again) }()
	var err error
	select {
	case err = <-done:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	if end := f.close(); err == nil {
		err = end
	}
	if advice := media.Advice(err); advice != "" {
		return p.flags.wrong("%w; %s", err, advice)
	}
	return err
}

// close ends the tracks, so that viewers see an end and no failure.
func (f *film) close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed = true; f.w == nil {
		return errNoFrames
	}
	return f.w.Close()
}

var errNoFrames = errors.New("the input has no frames to play")

// reel plays in once, or again and again if that can be rewound. Each pass starts where the one before has ended.
func (f *film) reel(in io.Reader, again io.Seeker) error {
	if again == nil {
		return media.Read(in, f)
	}
	for {
		f.spans = make(map[*media.Track]*span)
		if err := media.Read(in, f); err != nil {
			return err
		}
		var length time.Duration
		for t, s := range f.spans {
			length = max(length, t.Time(s.end-s.first))
		}
		if length == 0 {
			return errNoFrames
		}
		f.shift += length
		if _, err := again.Seek(0, io.SeekStart); err != nil {
			return fmt.Errorf("rewind the input: %w", err)
		}
	}
}

// Skip implements [media.Skipper].
func (f *film) Skip(reason error) {
	if f.log != nil && f.shift == 0 {
		f.log.Warn("track skipped", "err", fmt.Errorf("%w; %s", reason, media.Advice(media.ErrCodec)))
	}
}

// Tracks implements [media.Sink]. The broadcast is announced when there is something to see.
func (f *film) Tracks(all []*media.Track) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return moq.ErrClosed
	}
	first := f.w == nil
	if first {
		var err error
		if f.w, err = media.NewWriter(f.b); err != nil {
			return err
		}
	}
	if err := f.w.Tracks(time.Now(), all); err != nil {
		return err
	}
	if first {
		f.announce()
	}
	return nil
}

// Sample implements [media.Sink].
func (f *film) Sample(t *media.Track, s media.Sample) error {
	if f.spans != nil {
		p := f.spans[t]
		if p == nil {
			p = &span{first: s.DTS, last: s.DTS}
			f.spans[t] = p
		}
		p.last, p.end = s.DTS, s.DTS+cmp.Or(int64(s.Duration), s.DTS-p.last)
		s.DTS += t.Units(f.shift)
		s.PTS += t.Units(f.shift)
	}
	if f.ahead == 0 { // a file is paced sample by sample: only those that it stores late are delayed
		s.Delay = min(s.Delay, max(f.newest-t.Time(s.DTS), 0))
		f.newest = max(f.newest, t.Time(s.DTS))
	}
	if err := f.await(t.Time(s.DTS)); err != nil {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return moq.ErrClosed
	}
	f.meter.frame(0, len(s.Payload))
	return f.w.Sample(time.Now(), t, s)
}

// await waits until a sample is due.
func (f *film) await(at time.Duration) error {
	now := time.Now()
	if !f.begun || at < f.last-time.Second || at > f.last+10*time.Second { // it begins, anew
		f.begun, f.zero = true, now.Add(-at)
	}
	step := max(at-f.last, 0)
	f.last = at
	early := f.zero.Add(at).Sub(now)
	if f.ahead > 0 && early > 0 { // a live source may have a faster clock than ours
		f.zero = f.zero.Add(-min(early, step/1000))
	}
	wait := early - f.ahead
	if wait <= 0 {
		return nil
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-f.ctx.Done():
		return context.Cause(f.ctx)
	}
}
