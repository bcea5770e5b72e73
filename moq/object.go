package moq

import "time"

// Object has the fields that MoQ Transport gives a frame.
type Object struct {
	ID       uint64 // in its group, at most 2^62-1
	Subgroup uint64 // 0 for a datagram
	// Gap is how many ids directly below ID are known not to exist.
	Gap uint64
	// Properties are encoded by the sessions, and must not be changed.
	Properties []byte
	// Stamped: Properties is empty, and the only property is the frame's timestamp.
	Stamped  bool
	Priority uint8 // from the publisher; higher is more urgent
	Status   ObjectStatus
	Datagram bool // it was published as one
	// EndsGroup: it is a datagram with the last object of its group.
	EndsGroup bool
	// Marker: its properties say that it only tells when its group ends. Without payload it becomes no frame.
	Marker bool
}

// isFrame reports whether the object becomes a frame, given the size of its payload.
func (o *Object) isFrame(size uint64) bool {
	return o.Status == StatusNormal && (!o.Marker || size > 0)
}

// ObjectStatus says what an object without payload stands for. The numbers are those of MoQ Transport.
type ObjectStatus uint8

// The statuses. Only normal objects become frames.
const (
	StatusNormal       ObjectStatus = 0
	StatusDoesNotExist ObjectStatus = 1
	StatusEndOfGroup   ObjectStatus = 3
	StatusEndOfTrack   ObjectStatus = 4
)

// Final reports whether no object follows in the group.
func (s ObjectStatus) Final() bool { return s == StatusEndOfGroup || s == StatusEndOfTrack }

// Subgroup describes a stream of objects.
type Subgroup struct {
	ID       uint64
	First    uint64 // id of the first object on the stream
	Priority uint8  // see Object
	// EndsGroup: its last object is the last of the group.
	EndsGroup bool
	// Partial: the subgroup has objects before First.
	Partial bool
	// Joined: the subscription to the publisher began in the middle of the group.
	Joined bool
}

// TrackProperties are those of a track that is published over MoQ Transport.
type TrackProperties struct {
	// Encoded by the sessions.
	Encoded string
	// Extended: they say more than a TrackInfo can.
	Extended bool
}

// Clock times the waits for objects that arrive out of order.
type Clock interface {
	Now() time.Time
	// AfterFunc calls f on another goroutine.
	AfterFunc(d time.Duration, f func())
}

// SetProperties marks the track as one of objects. The first properties stay, unless another route shows that there are more.
func (w *TrackWriter) SetProperties(p TrackProperties) {
	w.t.mu.Lock()
	defer w.t.mu.Unlock()
	w.feed.properties = &p
	if old := w.t.properties; old == nil || p.Extended && !old.Extended {
		w.t.properties = &p
		w.t.extended.Store(p.Extended || w.t.extended.Load())
	}
}

// Properties is valid once Info has returned. ok is false for a track of plain frames.
func (t *Track) Properties() (p TrackProperties, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.properties == nil {
		return p, false
	}
	return *t.properties, true
}

// Extended reports whether the track has had properties, priorities, subgroups or object ids that its frames do not show.
func (t *Track) Extended() bool { return t.extended.Load() }

// HasObjects reports whether the track is known to be published over MoQ Transport.
func (t *Track) HasObjects() bool {
	_, ok := t.Properties()
	return ok || t.Extended()
}
