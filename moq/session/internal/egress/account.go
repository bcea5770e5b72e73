package egress

import "github.com/moqmesh/moqmesh/moq"

// Ender is a [Subscriber] whose protocol can have a message after the last frame of a stream. Unlike its other methods, any
// goroutine may call this one.
type Ender interface {
	// AppendEnd appends that message, or nothing. last is the timestamp of the stream's last frame; it is set only if AppendFrame
	// has been called. cut: the subscriber does not want the rest of the group.
	AppendEnd(b []byte, r *moq.GroupReader, last moq.Limit, cut bool) []byte
}

// Accountant is a [Subscriber] that gets each group on one stream at most, and is told of all that it does not get. Several
// deliveries can serve one of its peer's subscriptions.
type Accountant interface {
	Subscriber
	Ender
	// Takes is called before a group is sent, and returns false if it must not be.
	Takes(r *moq.GroupReader) bool
	// Lost is called for numbers that a rewinder cannot send, and that are not known to be unused. Any goroutine may call it.
	Lost(moq.GroupRange)
	// HeadersOnly reports whether frames are sent without their payloads.
	HeadersOnly() bool
}

// Retire makes the delivery start no further group. Settle is told so by [Standing.Reached].
func (v *Delivery) Retire() {
	v.retired.Store(true)
	v.changed()
}

// appendEnd is [Ender.AppendEnd], if the subscriber has that.
func (v *Delivery) appendEnd(b []byte, r *moq.GroupReader, last moq.Limit, cut bool) []byte {
	if ender, ok := v.peer.(Ender); ok {
		return ender.AppendEnd(b, r, last, cut)
	}
	return b
}

// nextTaken returns the next group of the subscription that the subscriber takes. The others count as started, so that it
// learns where it begins.
func (v *Delivery) nextTaken(next func(*moq.Subscription) (moq.GroupReader, bool)) (r moq.GroupReader, ok bool) {
	if v.accountant == nil {
		return next(v.sub)
	}
	d := v.sender
	defer func() { d.whole = moq.GroupReader{} }()
	for !v.retired.Load() {
		d.whole, ok = next(v.sub)
		if !ok || v.accountant.Takes(&d.whole) {
			return d.whole, ok
		}
		v.started, v.lowest, v.newest = true, min(v.lowest, d.whole.Sequence()), max(v.newest, d.whole.Sequence())
	}
	return r, false
}
