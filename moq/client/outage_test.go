package client_test

import (
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/simlink"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// breakRun is a reader and its publishers at one relay.
type breakRun struct {
	*messageRun
	relay *siteRelay
	mu    sync.Mutex // guards told
	told  []string   // of the reader: "broken-off 3" for a gap, "warning", and "end"
}

const breakAge = 30 * time.Second

func (b *breakRun) note(what string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.told = append(b.told, what)
}

// Write takes the reader's log.
func (b *breakRun) Write(line []byte) (int, error) {
	if strings.Contains(string(line), "broken off") {
		b.note("warning")
	}
	return len(line), nil
}

// expect lets time pass, and demands what the reader was told since the last call.
func (b *breakRun) expect(d time.Duration, want ...string) {
	b.t.Helper()
	time.Sleep(d)
	b.mu.Lock()
	defer b.mu.Unlock()
	if !slices.Equal(b.told, want) {
		b.t.Errorf("the reader was told %q, want %q", b.told, want)
	}
	b.told = nil
}

func (b *breakRun) author(id, messages int) *author {
	a := b.publish(b.relay.url, "alice", id, 1, b.alone())
	b.write(a, messages, 0)
	return a
}

func (b *breakRun) alone() *client.Options {
	opts := b.options(client.Options{MaxAge: breakAge, Backlog: true})
	opts.Relays = nil
	return opts
}

func (b *breakRun) read(logOnly bool) {
	opts := b.alone()
	opts.Log = slog.New(slog.NewTextHandler(b, nil))
	if !logOnly {
		opts.OnGap = func(_, _ string, g client.Gap) { b.note(fmt.Sprint(g.Reason, " ", g.First)) }
	}
	b.clients.Go(func() {
		for _, err := range client.Subscribe(b.ctx, b.relay.url, "alice", "0", opts) {
			if err != nil && b.ctx.Err() == nil {
				b.t.Error(err)
			}
		}
		b.note("end")
	})
	b.expect(5 * time.Second)
}

// leaveUnseen lets a publisher write and leave while the relay is down.
func (b *breakRun) leaveUnseen(a *author) {
	b.relay.stop()
	b.write(a, 5, 0)
	a.vanish()
	time.Sleep(time.Second)
	b.relay.start()
}

func (b *breakRun) close(a *author) {
	if err := a.Close(); err != nil {
		b.t.Error(err)
	}
}

func TestReaderIsToldOfABreak(t *testing.T) {
	for name, run := range map[string]func(*breakRun){
		"once for each": func(b *breakRun) {
			a := b.author(1, 3)
			b.read(false)
			b.leaveUnseen(a)
			b.expect(breakAge - 2*time.Second)
			b.expect(2*time.Second, "broken-off 3")
			b.expect(3 * breakAge)
			a = b.author(2, 2)
			b.expect(5*time.Second, "new-publisher 0")
			a.vanish()
			b.expect(3*breakAge, "broken-off 2")
		},
		"in the log": func(b *breakRun) {
			a := b.author(1, 3)
			b.read(true)
			b.leaveUnseen(a)
			b.expect(3*breakAge, "warning")
		},
		"before the first message": func(b *breakRun) {
			a := b.author(1, 0)
			b.read(false)
			b.leaveUnseen(a)
			b.expect(3*breakAge, "broken-off 0")
		},
		"when the successor of a crashed publisher closes": func(b *breakRun) {
			opts, line := b.alone(), b.net.Host("10.0.2.1:1", simlink.Line{})
			dial := opts.DialConfig()
			dial.Listen = func(string) (net.PacketConn, error) { return line, nil }
			opts = opts.Over(dial)
			b.write(b.publish(b.relay.url, "alice", 1, 1, opts), 3, 0)
			b.read(false)
			line.Cut()
			a := b.author(2, 2)
			b.expect(3*time.Second, "new-publisher 0")
			b.close(a)
			b.expect(3*breakAge, "broken-off 2")
		},
		"not before the broadcast": func(b *breakRun) {
			b.read(false)
			b.expect(3 * breakAge)
		},
		"not if a quiet track resumes, or ends": func(b *breakRun) {
			a := b.author(1, 0)
			b.read(false)
			for range 2 { // without a message, and with one
				b.relay.stop()
				time.Sleep(time.Second)
				b.relay.start()
				b.expect(3 * breakAge)
				b.write(a, 1, 0)
				b.expect(3 * breakAge)
			}
			b.close(a)
			b.expect(3*breakAge, "end")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inSite(t, protocol.Finished, func(_ *testing.T, s *site) {
				run(&breakRun{messageRun: &messageRun{site: s}, relay: s.relays[0]})
			})
		})
	}
}
