// Package egress sends groups to a peer. Each session has a single goroutine for this ([Sender]).
// It reads the shared groups and never waits for the peer, so a slow peer affects nobody else.
package egress

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// retryFirst is how soon the sender checks again for credit, which transports do not announce.
// While no group can be started the interval doubles up to retryLast, as a relay may have thousands
// of blocked viewers.
const (
	retryFirst = 20 * time.Millisecond
	retryLast  = 160 * time.Millisecond
)

// Priorities for SendStream.SetPriority. Control streams are first. Groups start in the middle, the
// default of transports, and are lowered from there.
const (
	groupUrgency  int8 = 3
	lowestUrgency int8 = 7
)

// Sender sends the groups of all subscriptions of a session on one goroutine, which owns its data
// without a lock. It never waits for the peer: what cannot be queued at once is left to a goroutine
// for that stream, or tried again later.
type Sender struct {
	// ToRelay, if not nil, reports whether the peer passes on what it is sent.
	ToRelay func() bool
	// OnFlatten, if not nil, is called by [Delivery.Flattens]. It must not block.
	OnFlatten func(track string)
	// OnSent is that of [core.Config], for subscribers that are [Named]; it can be nil.
	OnSent func(broadcast string, bytes int)

	conn       core.Conn
	openGroups int
	patient    bool // groups are not reset to make room
	counters   *atomic.Pointer[core.Counters]
	wakec      chan struct{}  // has a token if dirty is not empty, or one of the next two is set
	due        atomic.Bool    // it is time to retry
	cancelled  atomic.Bool    // the context of Run has ended
	draining   sync.WaitGroup // goroutines that wait for credit, and rewinders

	mu    sync.Mutex // guards what follows, and the queued flags
	dirty []*Delivery
	over  bool // Run has ended

	// Owned by Run:
	flows   flows
	retry   bool // something waits for credit
	backlog backlog
	rate    rateLimit
	scratch []byte
	begun   uint64 // groups started
}

// NewSender returns a sender for conn. The caller runs it.
func NewSender(conn core.Conn, limits core.Limits, counters *core.Counters) *Sender {
	d := &Sender{conn: conn, wakec: make(chan struct{}, 1)}
	limits = limits.WithDefaults()
	d.backlog.conn, d.backlog.limit = conn, int64(limits.QueueBytes)
	d.Restrict(limits, counters)
	return d
}

// Restrict changes the limits except QueueBytes, and the counters. Call it before Run.
func (d *Sender) Restrict(limits core.Limits, counters *core.Counters) {
	limits = limits.WithDefaults()
	d.openGroups, d.patient, d.rate.limit, d.counters = limits.OpenGroups, limits.Patient, limits.Bandwidth/8, new(atomic.Pointer[core.Counters])
	d.counters.Store(counters)
}

// CountIn makes d count in whatever counters holds at the time. Call it after Restrict, before Run.
func CountIn(d *Sender, counters *atomic.Pointer[core.Counters]) { d.counters = counters }

// mark records that v may have something to send. It does not block. It returns false if the
// session has ended.
func (d *Sender) mark(v *Delivery) bool {
	d.mu.Lock()
	if v.queued || d.over {
		defer d.mu.Unlock()
		return !d.over
	}
	v.queued = true
	d.dirty = append(d.dirty, v)
	d.mu.Unlock()
	d.wake()
	return true
}

func (d *Sender) wake() {
	select {
	case d.wakec <- struct{}{}:
	default:
	}
}

// raise sets a flag for Run.
func (d *Sender) raise(flag *atomic.Bool) func() {
	return func() {
		flag.Store(true)
		d.wake()
	}
}

// take moves the dirty list into list.
func (d *Sender) take(list []*Delivery) []*Delivery {
	d.mu.Lock()
	defer d.mu.Unlock()
	list = append(list[:0], d.dirty...)
	clear(d.dirty)
	d.dirty = d.dirty[:0]
	for _, v := range list {
		v.queued = false
	}
	return list
}

// Run sends until ctx ends. It waits on a single channel: a select over three, for each frame of each
// viewer, takes 3 % of a relay's time.
func (d *Sender) Run(ctx context.Context) error {
	timer := time.AfterFunc(time.Hour, d.raise(&d.due))
	timer.Stop()
	defer timer.Stop()
	defer context.AfterFunc(ctx, d.raise(&d.cancelled))()
	defer d.draining.Wait()
	defer d.stop()
	var list []*Delivery
	for wait := retryFirst; ; {
		<-d.wakec
		if d.cancelled.Load() {
			return nil
		}
		list = d.take(list)
		if d.due.Swap(false) {
			for _, v := range list {
				d.flows.admit(v)
			}
			list = slices.AppendSeq(list[:0], d.flows.all)
			wait = min(2*wait, retryLast)
		}
		begun := d.begun
		d.retry = false
		for _, v := range list {
			d.pump(v)
		}
		if d.begun > begun {
			wait = retryFirst
		}
		if d.retry {
			timer.Reset(wait)
		}
	}
}

// stop ends all subscriptions with the session.
func (d *Sender) stop() {
	d.mu.Lock()
	d.over = true
	d.mu.Unlock()
	for _, v := range d.take(nil) {
		d.flows.admit(v)
	}
	for v := range d.flows.all {
		v.drop(core.StreamSessionClosed)
		v.sub.Close()
		close(v.donec)
	}
	d.flows = flows{}
}

// pump sends what v has, and removes it when it has ended.
func (d *Sender) pump(v *Delivery) {
	if v.over {
		return
	}
	d.flows.admit(v)
	if opts := v.update.Swap(nil); opts != nil {
		if v.replay && opts.Start.Kind == moq.StartAt { // it would lower the start of the feed that all share
			opts.Start = v.opts.Start
		}
		v.opts = *opts
		v.sub.Update(v.opts)
		if v.priority != opts.Priority {
			v.priority = opts.Priority
			v.flow.rank()
		}
	}
	if v.serve() {
		d.remove(v)
	}
}

func (d *Sender) remove(v *Delivery) {
	v.over = true
	v.sub.Close()
	d.flows.remove(v)
	close(v.donec)
}

// Queued estimates how many bytes are waiting in the transport.
func (d *Sender) Queued() int64 {
	return max(0, min(d.backlog.bytes.Load(), d.backlog.limit))
}
