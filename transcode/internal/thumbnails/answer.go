package thumbnails

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/internal/share"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/moq"
)

// resource names the queue in shortages.
const resource = "thumbnails"

// answer makes a JPEG of a broadcast, or says why it does not.
func (p *Publisher) answer(ctx context.Context, path string, source *moq.Broadcast) (thumbnail.Header, []byte) {
	run, jpeg, err := p.produce(ctx, share.Account(path), source)
	if err == nil {
		p.Made.Add(1)
		return thumbnail.Header{Run: run}, jpeg
	}
	refusal, ok := errors.AsType[thumbnail.Refusal](err)
	if !ok {
		refusal = thumbnail.Undecodable
	}
	if ctx.Err() == nil { // otherwise the broadcast has ended
		p.refused[refusal].Add(1)
		p.report(path, refusal, err)
	}
	return thumbnail.Header{Refusal: refusal}, nil
}

// produce takes a slot in the queue, reads the newest key frame, and renders it when a decoder is free. A source that is slow
// thus holds no decoder. The slot is lost if an account with fewer needs it.
func (p *Publisher) produce(ctx context.Context, account string, source *moq.Broadcast) (run string, jpeg []byte, err error) {
	ctx, cancel := context.WithTimeoutCause(ctx, thumbnail.Timeout, thumbnail.Busy)
	defer cancel()
	ctx, interrupt := context.WithCancelCause(ctx)
	defer interrupt(nil)
	defer func() {
		if err != nil && ctx.Err() != nil { // whatever the interrupted step has made of that
			err = context.Cause(ctx)
		}
	}()
	evict := func() { interrupt(thumbnail.Busy) }

	slot := p.queue.Lease(account, evict)
	defer slot.Release()
	if !slot.Take(1) {
		return "", nil, thumbnail.Busy
	}
	frame, err := readKeyFrame(ctx, source, p.cfg.Size)
	if err != nil {
		return "", nil, err
	}
	memory := p.keyFrames.Lease(account, evict)
	defer memory.Release()
	if !memory.Take(int64(len(frame.Data))) {
		return "", nil, thumbnail.Busy
	}
	release, err := p.decoders.Acquire(ctx, account, 1)
	if err != nil {
		return "", nil, fmt.Errorf("%w: %w", thumbnail.Busy, err)
	}
	defer release()
	jpeg, err = p.render(ctx, frame)
	return frame.Run, jpeg, err
}

// renderTimeout is how long one key frame can keep a decoder from others.
const renderTimeout = 15 * time.Second

func (p *Publisher) render(ctx context.Context, frame KeyFrame) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, renderTimeout)
	defer cancel()
	jpeg, err := p.cfg.Render(ctx, frame)
	if err != nil && ctx.Err() != nil {
		return nil, fmt.Errorf("ffmpeg has taken more than %v", renderTimeout)
	}
	return jpeg, err
}

// report logs the refusals that an operator may have to act on, each kind at most once a minute.
func (p *Publisher) report(path string, refusal thumbnail.Refusal, err error) {
	var message string
	attrs := []any{"broadcast", path}
	switch refusal {
	case thumbnail.Busy:
		message = "thumbnail refused: the worker is busy"
		attrs = append(attrs, "scope", share.Account(path), "limit", p.cfg.Queue, "cure", "raise thumbnails.decoders, or add a worker")
	case thumbnail.Undecodable:
		message = "thumbnail not made"
		attrs = append(attrs, "err", err)
	default:
		return
	}
	if repeats, ok := p.warnings.Allow(time.Now(), message, ""); ok {
		p.cfg.Log.Warn(message, append(attrs, "repeats", repeats)...)
	}
}
