package egress

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// Dialect encodes the content of one subscription. The sender's goroutine calls it, so it must not
// block.
type Dialect interface {
	// AppendHeader appends the header of a stream that carries the group or subgroup of r, from the current
	// position up to the frame until; moq.MaxFrames means up to the end.
	AppendHeader(b []byte, r *moq.GroupReader, until int) []byte
	// Raw reports whether the bytes of [moq.GroupReader.Raw] can be sent as they are.
	Raw(r *moq.GroupReader) bool
	// AppendFrame appends the header of a frame, or nothing for a status that the protocol lacks. first: it is the first
	// one on its stream.
	AppendFrame(b []byte, p moq.Part, first bool) []byte
	// AppendDatagram appends a datagram, or returns nil if the protocol has none.
	AppendDatagram(b []byte, g moq.Datagram) []byte
}

// Subscriber is the peer's end of a [Delivery]. The sender's goroutine calls it, so it must not
// block.
type Subscriber interface {
	Dialect
	// Begins is called once with the lowest group that is or will be sent. That group may be sent
	// later than others.
	Begins(sequence uint64)
	// Settle is called after each round. over: the subscription has ended. retry: a control message
	// waits for credit and has to be sent again soon.
	Settle(at Standing) (over, retry bool)
	// Failed is called if the subscription ends early because of an error, Left if the peer has
	// ended it.
	Failed(err error)
	Left()
}

// Standing is the progress of a subscription.
type Standing struct {
	End     uint64 // one past the last group, if Known
	Known   bool   // the publisher has announced the end
	Drained bool   // all groups have been started
	Reached bool   // the last group that the peer wants has been started, or a later one
	Waiting bool   // a group waits for its stream
	Open    bool   // group streams are still open
	Streams uint64 // opened so far
	Reason  string // the publisher's text for the end of the track, if Drained
}

// Delivery is a subscription of the peer. Once it has been marked, the sender's goroutine owns all
// fields without another note.
type Delivery struct {
	sender *Sender
	peer   Subscriber
	sub    *moq.Subscription

	accountant  Accountant // peer, if it is one
	headersOnly bool       // as that says

	replay   bool      // of a recording or the past, so it yields to the others
	objects  bool      // it reads subgroups
	reports  bool      // it is told of the groups of frames that it misses
	rewinder *rewinder // serves it in place of the sender; usually nil

	transcoded bool // it reads the media of a transcoder
	backlogged bool // it is counted in Sender.backlogged

	queued    bool                                 // guarded by Sender.mu
	update    atomic.Pointer[moq.SubscribeOptions] // new options that were not applied yet
	paused    atomic.Bool                          // see Pause
	declined  atomic.Bool                          // Pause was called, so a pause is the peer's wish
	resume    atomic.Pointer[chan largest]         // ResumeLive waits for the answer
	notices   atomic.Int32                         // open streams that report a loss
	left      atomic.Bool                          // the peer has ended the subscription
	retired   atomic.Bool                          // see Retire
	flattened atomic.Bool                          // see Flattens
	timed     atomic.Bool                          // it has a timeout, see SetTimeout
	donec     chan struct{}                        // closed when the sender is done with it

	opts     moq.SubscribeOptions // as applied to sub
	flowKey  flowKey
	flow     *flow // nil until the sender has admitted the subscription
	over     bool
	priority uint8
	urgency  int8
	open     []*groupSender    // oldest first
	lead     *groupSender      // the one with the highest priority
	waiting  []moq.GroupReader // a group, or subgroups by descending priority, that could not be started yet
	layers   layers
	late     bool       // a group had to wait, and none was started since
	skipped  moq.Amount // as of the last count; valid while counting
	started  bool       // a group has been started
	named    bool       // the peer knows the first group
	newest   uint64     // highest group started; valid if started
	lowest   uint64     // lowest group started or named; MaxUint64 = none
	streams  uint64     // group streams opened
	since    time.Time  // start of the subscription

	unreported *moq.GroupReader // a loss whose report has to wait; usually nil
	declared   *declarations    // nil unless the track has unused numbers
	promiser   Promiser         // peer, while it may wait for groups below the lowest
}

// Deliver starts a subscription of peer, which Run serves. Errors are those of
// [moq.Broadcast.Subscribe]. paused: nothing is sent before Resume is called.
func (d *Sender) Deliver(b *moq.Broadcast, key moq.TrackKey, opts moq.SubscribeOptions, peer Subscriber, paused bool) (*Delivery, error) {
	return d.deliver(b, key, opts, peer, paused, b.IsReplay() && opts.Start.Kind == moq.StartAt)
}

// DeliverPast is Deliver for the groups from opts.Start.Group to opts.End of any track. They are fetched if need be, and sent in
// order, as fast as the peer takes them. Nothing applies [moq.SubscribeOptions.Since], so an [Accountant] has to refuse what is withheld.
func (d *Sender) DeliverPast(b *moq.Broadcast, key moq.TrackKey, opts moq.SubscribeOptions, peer Subscriber, paused bool) (*Delivery, error) {
	return d.deliver(b, key, opts, peer, paused, true)
}

func (d *Sender) deliver(b *moq.Broadcast, key moq.TrackKey, opts moq.SubscribeOptions, peer Subscriber, paused, past bool) (*Delivery, error) {
	v := &Delivery{
		sender: d, peer: peer, opts: opts, priority: opts.Priority, urgency: groupUrgency,
		lowest: math.MaxUint64, donec: make(chan struct{}), since: time.Now(), replay: past || b.IsReplay(), transcoded: isTranscodedMedia(b, key),
	}
	v.paused.Store(paused)
	if accountant, ok := peer.(Accountant); ok {
		v.accountant, v.headersOnly = accountant, accountant.HeadersOnly()
	}
	v.objects, v.layers.top = opts.Objects, moq.DefaultTrackInfo.Priority
	v.reports = (!v.replay || v.accountant != nil) && reportsGroups(peer, opts.Objects)
	opts.ReportGroups = v.reports
	if d.Since != nil {
		opts.Since = d.Since(key.Name)
	}
	opts.Relayed = d.ToRelay != nil && d.ToRelay()
	if opts.Relayed {
		d.job.SetAlone() // a link's rounds encrypt much more than a viewer's
	}
	if opts.Relayed && !v.replay {
		v.flowKey = flowKey{b, key.Suffix}
	}
	if past {
		return d.rewind(v, b, key, opts)
	}
	// The track may call this before Subscribe returns.
	var known atomic.Bool
	sub, err := b.Subscribe(key, opts, func() {
		if known.Load() {
			d.mark(v)
		}
	})
	if err != nil {
		return nil, err
	}
	v.sub = sub
	v.noteBegun()
	known.Store(true)
	if !d.mark(v) {
		sub.Close()
		return nil, moq.ErrClosed
	}
	return v, nil
}

// Update changes the options.
func (v *Delivery) Update(opts moq.SubscribeOptions) {
	v.update.Store(&opts)
	v.changed()
}

// SetTimeout is [moq.Subscription.SetTimeout]. It does not apply to a replay that is read from a position.
func (v *Delivery) SetTimeout(clock moq.Clock, timeout func(first *moq.Object) time.Duration) {
	if v.rewinder == nil {
		v.timed.Store(timeout != nil)
		v.sub.SetTimeout(clock, timeout)
	}
}

// Leave ends the subscription on behalf of the peer.
func (v *Delivery) Leave() {
	v.left.Store(true)
	v.changed()
}

// changed has whoever serves v look at it again.
func (v *Delivery) changed() {
	if v.rewinder != nil {
		v.rewinder.changed()
	} else {
		v.sender.mark(v)
	}
}

// Track returns the track that is read.
func (v *Delivery) Track() *moq.Track { return v.sub.Track() }

// Joined is [moq.Subscription.Joined].
func (v *Delivery) Joined(ctx context.Context) (sequence uint64, frame int, ok bool) {
	return v.sub.Joined(ctx)
}

// Done is closed when nothing more will be sent, at the latest when the session ends.
func (v *Delivery) Done() <-chan struct{} { return v.donec }

// serve sends what can be sent now, and reports whether the subscription has ended.
func (v *Delivery) serve() (over bool) {
	if v.left.Load() {
		v.drop(core.StreamCancelled)
		v.peer.Left()
		return true
	}
	v.applyPause()
	if n := len(v.open); n > 0 {
		v.open = v.feed()
		if len(v.open) < n || v.toRelay() && v.lead != v.open[n-1] { // the lead may have fallen too far behind
			v.order()
		}
	}
	for v.beginNext() {
	}
	v.sendDatagrams()
	if !v.objects && v.sub.Track().Extended() {
		v.Flattens()
	}
	return v.conclude()
}

// Flattens records, once, that the peer's protocol cannot carry all that the track has.
func (v *Delivery) Flattens() {
	if !v.flattened.Load() && !v.flattened.Swap(true) && v.sender.OnFlatten != nil {
		v.sender.OnFlatten(v.sub.Track().Key().Name)
	}
}

func (v *Delivery) sendDatagrams() {
	if v.paused.Load() && !v.replay { // they follow the answer to the subscription, or ResumeLive skips them
		return
	}
	for {
		g, ok := v.sub.NextDatagram()
		if !ok {
			return
		}
		missed := v.sub.MissedDatagrams()
		if v.paused.Load() {
			continue
		}
		v.sender.counters.Load().DatagramsLost.Add(missed)
		if g.Object != nil {
			v.started, v.newest = true, max(v.newest, g.Sequence)
		}
		b := v.peer.AppendDatagram(nil, g)
		if b == nil {
			continue
		}
		if v.sender.conn.SendDatagram(b) != nil {
			v.sender.counters.Load().DatagramsLost.Add(1)
			continue
		}
		v.sender.counters.Load().Egress.Datagrams.Add(1)
		v.sent(len(g.Payload))
	}
}

// Dater is a [Subscriber] whose protocol can say when groups began.
type Dater interface {
	// Date queues that a group and all later ones began no earlier than a time.
	Date(sequence uint64, at time.Time)
}

// date tells the peer when the newest group began, if that is known.
func (v *Delivery) date() {
	if dater, ok := v.peer.(Dater); ok {
		if sequence, at, known := v.sub.Began(); known {
			dater.Date(sequence, at)
		}
	}
}

// conclude reports the end of the track, and ends the subscription after the last group.
func (v *Delivery) conclude() (over bool) {
	end, known, complete, err := v.sub.End()
	if err != nil {
		v.drop(StreamCode(err))
		v.peer.Failed(err)
		return true
	}
	if v.started && !v.named {
		var first uint64
		if first, _, v.named = v.sub.First(); v.named {
			first = v.widenStart(first)
			v.lowest = min(v.lowest, first)
			v.date()
			v.peer.Begins(first)
			v.promiser, _ = v.peer.(Promiser)
		}
	}
	reporting, declaring := v.reportMissed(), v.declareUnused()
	v.settlePromise()
	at := Standing{
		End: end, Known: known, Streams: v.streams, Waiting: len(v.waiting) > 0,
		Drained: complete && len(v.waiting) == 0, Open: len(v.open) > 0 || reporting || declaring,
		Reached: v.started && v.opts.End.Set && v.newest >= v.opts.End.V && len(v.waiting) == 0 && !v.sub.Awaits(),
	}
	at.Reached = at.Reached || v.retired.Load() && !at.Waiting
	if at.Drained {
		at.Reason = v.Track().EndReason()
	}
	over, retry := v.peer.Settle(at)
	v.sender.retry = v.sender.retry || retry
	return over
}

// lastFrame is the last frame of a group that the peer wants.
func (v *Delivery) lastFrame(sequence uint64) int {
	if v.opts.EndFrame.Set && v.opts.End.Set && sequence == v.opts.End.V {
		return int(min(v.opts.EndFrame.V, moq.MaxFrames))
	}
	return moq.MaxFrames
}

// drop resets the open groups.
func (v *Delivery) drop(code core.StreamCode) {
	for _, g := range v.open {
		g.stream.Reset(code)
	}
	v.open, v.lead, v.waiting = nil, nil, nil
}

func (v *Delivery) setUrgency(urgency int8) {
	if v.urgency == urgency {
		return
	}
	v.urgency = urgency
	v.order()
}
