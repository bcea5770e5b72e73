// Package sessionlog writes one line of JSON for each session of a relay when it ends, and lists the open
// ones in a second file. The agent beside the relay reads both and reports usage from them.
package sessionlog

import (
	"cmp"
	"context"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/internal/timing"
)

// Config has the settings of a Writer.
type Config struct {
	// File is the log. Full files are kept beside it as File.1 (the newest), File.2, …
	File string
	// MaxSize is the size in bytes at which the file is full. Zero means 64 MiB.
	MaxSize int64
	// Keep is how many full files are kept; with 0 a full file is deleted.
	Keep int
	// Log receives the reason when records cannot be written. Nil discards it.
	Log *slog.Logger
}

// maxQueued bounds the records in the queue, 250 bytes each. A relay that shuts down queues one for
// every session at once.
const maxQueued = 16 << 10

// retry is the time between attempts while the disk is full.
const retry = time.Second

// Writer writes records. Make it with New.
type Writer struct {
	file    *file
	log     *slog.Logger
	queue   chan *Record
	written atomic.Uint64
	dropped atomic.Uint64
}

// New opens the log, which it makes if there is none, and adds the sessions that a crash left open. Run writes, and
// closes it.
func New(cfg Config) (*Writer, error) {
	f := &file{name: cfg.File, maxSize: cmp.Or(cfg.MaxSize, 64<<20), keep: cfg.Keep}
	if err := f.open(); err != nil {
		return nil, err
	}
	w := &Writer{file: f, log: cmp.Or(cfg.Log, slog.New(slog.DiscardHandler)), queue: make(chan *Record, maxQueued)}
	if crashed, restored, err := f.recoverOpen(); err != nil { // a full disk must not keep the relay from starting
		w.log.Error("sessions of the last run not logged", "err", err)
	} else if crashed > 0 {
		w.log.Warn("the last run ended abruptly; its open sessions were logged", "sessions", crashed,
			"cure", "look for a crash, a kill or a power failure in the logs before this start")
	} else if restored > 0 {
		w.log.Info("restored from a backup; the sessions that were open then were logged with their usage until then", "sessions", restored)
	}
	return w, nil
}

// Add queues a record. It never blocks: if the queue is full, because the disk is full or dead, the
// record is dropped and counted.
func (w *Writer) Add(r Record) {
	select {
	case w.queue <- &r:
	default:
		w.dropped.Add(1)
	}
}

// Written returns the number of records in the log.
func (w *Writer) Written() uint64 { return w.written.Load() }

// Dropped returns the number of lost records.
func (w *Writer) Dropped() uint64 { return w.dropped.Load() }

// Run writes records until ctx ends, and then the rest of the queue. Records that cannot be written
// then are dropped.
func (w *Writer) Run(ctx context.Context) {
	defer w.file.close()
	for {
		select {
		case r := <-w.queue:
			w.write(ctx, r)
		case <-ctx.Done():
			w.finish(ctx)
			return
		}
	}
}

func (w *Writer) finish(ctx context.Context) {
	for {
		select {
		case r := <-w.queue:
			w.write(ctx, r)
		default:
			return
		}
	}
}

// write retries one record until it is written, because the next would fail, too.
func (w *Writer) write(ctx context.Context, r *Record) {
	line := lineOf(*r)
	for tries := 0; ; tries++ {
		err := w.file.append(line)
		if err == nil {
			w.written.Add(1)
			if tries > 0 {
				w.log.Info("session log is written again")
			}
			return
		}
		if tries == 0 {
			w.log.Error("session log not written; records wait", "err", err)
		}
		if timing.Sleep(ctx, retry) != nil {
			w.dropped.Add(1)
			return
		}
	}
}
