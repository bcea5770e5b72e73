package encode

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/transcode/internal/ffmpeg"
)

const (
	// A process is stuck if it has returned nothing for stuckAfter, although it was given more packets than a decoder holds back,
	// or does not take them.
	stuckAfter  = 10 * time.Second
	maxHeldBack = 32
	// startTimeout replaces stuckAfter until the first packet. On an overloaded host, loading ffmpeg alone can take longer.
	startTimeout = 30 * time.Second
	// measurePeriod is how often the memory of a process is read.
	measurePeriod = 200 * time.Millisecond
)

// pipe passes samples through one ffmpeg.
type pipe struct {
	process *ffmpeg.Process
	effort  *effortMeter

	mu     sync.Mutex // guards what follows
	stamps stamper
	held   int         // packets that went in since one came out
	busy   bool        // we are waiting for it to take a packet, or to exit
	stuck  *time.Timer // kills the process; it runs while that owes us something
	owes   bool
	begun  bool // it has returned a packet
}

// transcode passes the samples of read through a new ffmpeg to emit, until one of them fails. It returns the first error.
// effort can be nil.
func (e *Encoder) transcode(ctx context.Context, effort *effortMeter, read func(context.Context) (Sample, error), emit func(s Sample, config []byte) error) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	process, err := e.Program.Start(ctx, e.input, e.Output)
	if err != nil {
		return err
	}
	defer process.Close()
	p := &pipe{process: process, effort: effort, stamps: e.newStamper(), stuck: time.AfterFunc(stuckAfter, func() { fail(errNoMedia) })}
	p.stuck.Stop()
	defer p.stuck.Stop()
	var measuring sync.WaitGroup
	defer measuring.Wait() // ctx has ended by then
	measuring.Go(func() {
		for range timing.Ticks(ctx, measurePeriod) {
			e.Measured(process.Memory())
			if effort != nil && e.Worked != nil {
				e.Worked(effort.take(process.CPU()))
			}
		}
	})
	fed := make(chan error, 1)
	go func() { fed <- p.feed(ctx, read) }()
	fail(p.drain(emit))
	if err := <-fed; err != nil && errors.Is(context.Cause(ctx), errExited) {
		return err
	}
	return context.Cause(ctx)
}

var errExited = errors.New("ffmpeg has exited")

// update changes the state, and starts or stops the timer to match.
func (p *pipe) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	owed := p.owes
	p.owes = p.busy || p.held > maxHeldBack
	p.effort.owes(time.Now(), p.owes)
	switch {
	case !p.owes:
		p.stuck.Stop()
	case !owed && p.begun:
		p.stuck.Reset(stuckAfter)
	case !owed:
		p.stuck.Reset(startTimeout)
	}
}

// feed returns why the input has ended, or nil if the process does not take it.
func (p *pipe) feed(ctx context.Context, read func(context.Context) (Sample, error)) error {
	defer p.process.CloseInput()
	defer p.update(func() { p.busy = true })
	for {
		asked := time.Now()
		s, err := read(ctx)
		if err != nil {
			return err
		}
		got := time.Now()
		var ms int64
		p.update(func() {
			ms, err = p.stamps.in(s)
			p.held, p.busy = p.held+1, err == nil
		})
		if errors.Is(err, errUndecodable) {
			continue
		} else if err != nil {
			return err
		}
		if p.process.Write(ffmpeg.Packet{Time: ms, Key: s.Key, Data: s.Payload}) != nil {
			return nil
		}
		p.effort.fed(got.Sub(asked), time.Since(got))
		p.update(func() { p.busy = false })
	}
}

func (p *pipe) drain(emit func(s Sample, config []byte) error) error {
	for {
		packet, err := p.process.Read()
		if errors.Is(err, io.EOF) {
			return errExited
		} else if err != nil {
			return err
		}
		p.effort.emitted(time.Now())
		var s Sample
		var ok bool
		p.update(func() {
			if !p.begun {
				p.begun, p.owes = true, false
			}
			if s, ok = p.stamps.out(packet); ok {
				p.held, p.owes = 0, false
			}
		})
		if ok {
			if err := emit(s, packet.Config); err != nil {
				return err
			}
		}
	}
}
