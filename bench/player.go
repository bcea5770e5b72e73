package bench

import (
	"cmp"
	"context"
	"crypto/tls"
	"sync"
	"time"

	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq/client"
)

// player is a viewer of a failover. It stays subscribed to the catalog, and notes when each sample arrives.
type player struct {
	urls []string // of the relays that it knows

	mu      sync.Mutex // guards what follows
	samples [len(mediaTracks)][]received
	catalog bool   // it has one
	bytes   int64  // of all frames
	exit    string // why a subscription has ended; "" = none has
}

// run reads all tracks until they or ctx end. A failure is an outcome, not an error.
func (p *player) run(ctx context.Context) error {
	var reading sync.WaitGroup
	for i, m := range mediaTracks {
		reading.Go(func() {
			p.read(ctx, m.name, func(frame []byte) error {
				samples, err := m.parse(frame, time.Now())
				p.samples[i] = append(p.samples[i], samples...)
				return err
			})
		})
	}
	p.read(ctx, media.HangCatalog, func([]byte) error {
		p.catalog = true
		return nil
	})
	reading.Wait()
	return nil
}

// read passes the frames of a track to takeLocked in order.
func (p *player) read(ctx context.Context, track string, takeLocked func(frame []byte) error) {
	opts := &client.Options{TLS: &tls.Config{InsecureSkipVerify: true}, Relays: p.urls[1:]}
	why := "the track has ended"
	for f, err := range client.Subscribe(ctx, p.urls[0], broadcastName, track, opts) {
		if err == nil {
			p.mu.Lock()
			p.bytes += int64(len(f.Payload))
			err = takeLocked(f.Payload)
			p.mu.Unlock()
		}
		if err != nil {
			why = err.Error()
			break
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.exit = cmp.Or(p.exit, why)
}

func (p *player) payload() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.bytes
}

func (p *player) exitReason() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.exit
}

// live reports whether it has the catalog, and of each track a sample that was sent after since and within a second.
func (p *player) live(since time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, samples := range p.samples {
		if len(samples) == 0 {
			return false
		}
		sent := samples[len(samples)-1].sent
		if !sent.After(since) || time.Since(sent) >= time.Second {
			return false
		}
	}
	return p.catalog
}

// outcome returns the worst figures of its tracks between a fault and end.
func (p *player) outcome(struck, end time.Time) Outcome {
	p.mu.Lock()
	defer p.mu.Unlock()
	o := Outcome{Exit: p.exit}
	for _, samples := range p.samples {
		for len(samples) > 1 && samples[1].at.Before(struck) {
			samples = samples[1:]
		}
		o = o.worst(judgeFrames(samples, end))
	}
	return o
}
