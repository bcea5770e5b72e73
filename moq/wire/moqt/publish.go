package moqt

import (
	"math"

	"github.com/moqmesh/moqmesh/moq/wire"
)

// Publish offers a track that nobody asked for, PUBLISH.
type Publish struct {
	RequestID uint64
	Track     Track
	Alias     uint64 // stands for the track in headers and datagrams of the session
	// Params have largest and forward in every draft, on 14 and 15 the group
	// order as well.
	Params     Params
	Properties Properties // of the track; 16 and later
}

// Append appends the framed message.
func (m Publish) Append(b []byte, d Dialect) []byte {
	enc := d.Version.Encoding()
	b, start := openMessage(b, d, typePublish)
	b = d.appendRequestID(b, m.RequestID)
	b = m.Track.append(b, enc)
	b = enc.AppendVarint(b, m.Alias)
	if d.Version == Draft14 {
		b = wire.AppendBool(m.Params.appendContent(b), m.Params.Forward.or(true))
	}
	b = d.appendParams(b, m.Params)
	return closeMessage(d.appendTrackProperties(b, m.Properties), start)
}

func decodePublish(r *reader) Message {
	m := Publish{RequestID: r.requestID(), Track: r.track(), Alias: r.Varint()}
	if r.d.Version == Draft14 {
		order, largest := r.content()
		forward := r.Bool()
		m.Params = r.params(nil)
		m.Params.GroupOrder, m.Params.Largest, m.Params.Forward = order, largest, Some(forward)
	} else {
		m.Params = r.params(nil)
	}
	m.Properties = r.trackProperties()
	return m
}

// PublishDone ends a subscription, PUBLISH_DONE. The publisher sends it after
// the last stream of the subscription is closed.
type PublishDone struct {
	RequestID uint64 // of the subscription; up to 16
	Status    DoneStatus
	Number    uint64 // of a status that is OtherDone
	// Streams is how many data streams were opened for the subscription, those
	// that were reset and from 20 on those of a [Fill] among them; absent =
	// unknown. Some peers write 0 whatever it is.
	Streams Optional[uint64]
	Reason  string
}

// unknownStreams is the number that stands for an unknown count.
func (v Version) unknownStreams() uint64 {
	if v >= Draft20 {
		return math.MaxUint64
	}
	return wire.MaxVarint
}

// Append appends the framed message.
func (m PublishDone) Append(b []byte, d Dialect) []byte {
	enc := d.Version.Encoding()
	b, start := openMessage(b, d, typePublishDone)
	b = d.appendAnswerID(b, m.RequestID)
	b = enc.AppendVarint(b, m.Status.number(d.Version, m.Number))
	b = enc.AppendVarint(b, m.Streams.or(d.Version.unknownStreams()))
	return closeMessage(enc.AppendString(b, wire.CutText(m.Reason, MaxReason)), start)
}

func decodePublishDone(r *reader) Message {
	m := PublishDone{RequestID: r.answerID()}
	status := r.Varint()
	if m.Status = doneStatus(status, r.d.Version); m.Status == OtherDone {
		m.Number = status
	}
	if n := r.Varint(); n < r.d.Version.unknownStreams() {
		m.Streams = Some(n)
	}
	m.Reason = r.String(MaxReason)
	return m
}

// PublishStateNotify tells a subscriber of a change at the publisher,
// PUBLISH_STATE_NOTIFY; 20 and later. Peers end a subscription that gets one.
type PublishStateNotify struct {
	Params Params // largest, forward and filter
}

// Append appends the framed message.
func (m PublishStateNotify) Append(b []byte, d Dialect) []byte {
	b, start := openMessage(b, d, typePublishStateNotify)
	return closeMessage(d.appendParams(b, m.Params), start)
}

func decodePublishStateNotify(r *reader) Message { return PublishStateNotify{r.params(nil)} }
