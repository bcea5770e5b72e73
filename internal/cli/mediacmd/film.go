package mediacmd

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
	options  media.ReadOptions
	warningLog
	hlsTarget, hlsPart time.Duration
	msfVersion         string

	mu     sync.Mutex    // guards w and closed
	w      *media.Writer // nil before there is anything to announce
	closed bool

	strays media.Restamper // so that nothing waits for a stray timestamp
	pace   pace
	newest time.Duration // of all samples of a file

	shift time.Duration          // the length of the earlier passes of a loop
	spans map[*media.Track]*span // of this pass; nil = no loop
}

// span is the decode time that the samples of a track cover.
type span struct{ first, last, end int64 }

// play publishes a film until it ends, or for ever with --loop. A read cannot be interrupted: when ctx ends first, the goroutine
// that reads is left to the end of the process.
func (p *publish) play(ctx context.Context, b *moq.Broadcast, announce func(), m *meter, log *slog.Logger, in io.Reader) error {
	f := &film{ctx: ctx, b: b, announce: announce, meter: m, options: media.ReadOptions{Program: p.program}, pace: pace{ahead: lead}}
	f.hlsTarget, f.hlsPart, f.msfVersion = p.hlsTarget, p.hlsPart, p.msfVersion
	f.log = log
	defer f.summarize()
	file, isFile := in.(*os.File)
	if isFile {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			f.pace.ahead = 0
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
		return p.flags.UsageErrorf("%w; %s", err, advice)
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
		return f.read(in)
	}
	for {
		f.spans = make(map[*media.Track]*span)
		if err := f.read(in); err != nil {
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

// read plays in once.
func (f *film) read(in io.Reader) error {
	f.strays = media.Restamper{Next: f.send, Warn: f.Warn}
	err := f.options.Read(in, f)
	return cmp.Or(err, f.strays.Flush())
}

// Tracks implements [media.Sink]. The broadcast is announced when there is something to see.
func (f *film) Tracks(all []*media.Track) error {
	if err := f.strays.Tracks(all); err != nil {
		return err
	}
	clear(f.pace.tracks)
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
		f.w.Warn, f.w.HLSTarget, f.w.HLSPart, f.w.MSFVersion = f.Warn, f.hlsTarget, f.hlsPart, f.msfVersion
		f.w.Restamped = true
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
	return f.strays.Sample(time.Now(), t, s)
}

// send publishes a sample when it is due.
func (f *film) send(_ time.Time, t *media.Track, s media.Sample) error {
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
	if f.pace.ahead == 0 { // a file is paced sample by sample: only those that it stores late are delayed
		s.Delay = min(s.Delay, max(f.newest-t.Time(s.DTS), 0))
		f.newest = max(f.newest, t.Time(s.DTS))
	}
	if err := f.await(f.pace.delay(time.Now(), t, s)); err != nil {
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

// await waits so long, or until the film is stopped.
func (f *film) await(wait time.Duration) error {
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
