package core

import (
	"errors"
	"sync/atomic"

	"github.com/moqmesh/moqmesh/moq"
)

// Counters are statistics of sessions, which can share them. They only increase. All fields are
// safe for concurrent use.
type Counters struct {
	Egress, Ingress Traffic // to subscribers; from publishers
	Control         Control
	Ended           [ends]atomic.Uint64 // sessions that ended, by reason
	Forwarding      Delays              // time from a group's arrival until it is written to a viewer's stream, for a sample of groups

	GroupsSkipped  atomic.Uint64 // not sent to a viewer because they had expired
	GroupsReset    atomic.Uint64 // aborted because they had expired, or too many were open
	StaleFrames    atomic.Uint64 // frames of both that were in the cache but not in the transport
	StaleBytes     atomic.Uint64 // their size, with frame headers
	DatagramsLost  atomic.Uint64 // too large for the path, the queue was full, or they belong to no subscription
	StreamsRefused atomic.Uint64 // unknown or malformed
	Violations     atomic.Uint64 // sessions closed for a protocol violation
	Limited        Limited       // requests and announcements refused because of a limit
	TimedOut       atomic.Uint64 // requests and handshakes without an answer in time
	SilentRoutes   atomic.Uint64 // routes avoided for a while because requests were not answered
	LinkAlarms     atomic.Uint64 // how often a healthy link failed its probes

	ObjectsRefused atomic.Uint64 // objects over a limit, too old or in conflict with the cache; each ends its stream
	Flattened      atomic.Uint64 // subscriptions whose protocol cannot carry the track's subgroups, object ids or properties
}

// Traffic counts one direction.
type Traffic struct {
	Bytes, Frames, Groups, Datagrams, Fetches atomic.Uint64
	SubscriptionsOpened, SubscriptionsClosed  atomic.Uint64
	AnnouncesStarted, AnnouncesEnded          atomic.Uint64
	AnnouncesLate                             atomic.Uint64 // how often announcements were delayed because there were too many
	Broadcasts, BroadcastsClosed              atomic.Uint64 // that a session subscribed to
}

// Announced counts a change of a broadcast that a peer was told.
func (t *Traffic) Announced(c moq.Change) {
	if c == moq.Ended || c == moq.Replaced {
		t.AnnouncesEnded.Add(1)
	}
	if c == moq.Started || c == moq.Replaced {
		t.AnnouncesStarted.Add(1)
	}
}

// Class is a kind of control message, for Counters.Control.
type Class uint8

// Classes of control messages.
const (
	ClassSession Class = iota
	ClassAnnounce
	ClassTrackInfo
	ClassSubscribe
	ClassFetch
	ClassProbe
	ClassGoaway
	ClassOther
	classes
)

// ClassNames are the names by Class.
var ClassNames = [classes]string{"session", "announce", "track_info", "subscribe", "fetch", "probe", "goaway", "other"}

// Control counts the bytes on control streams by class.
type Control struct {
	Sent, Received [classes]atomic.Uint64
}

// End is a reason why sessions end, for Counters.Ended.
type End uint8

// Reasons why sessions end.
const (
	EndLocal     End = iota // we closed it, not because of an error
	EndPeer                 // the peer closed it, with any code
	EndViolation            // we closed it because of a protocol violation
	EndIdle                 // idle timeout
	EndLost                 // the connection was lost
	ends
)

// EndNames are the names by End.
var EndNames = [ends]string{"closed_here", "closed_by_peer", "violation", "idle_timeout", "connection_lost"}

// EndOf returns the reason for the cause of a connection's end.
func EndOf(cause error) End {
	var (
		closed *CloseError
		lost   *LostError
	)
	switch {
	case errors.As(cause, &closed) && closed.Remote:
		return EndPeer
	case errors.As(cause, &closed) && closed.Code == CodeProtocolViolation:
		return EndViolation
	case errors.As(cause, &closed):
		return EndLocal
	case errors.As(cause, &lost) && lost.Idle:
		return EndIdle
	}
	return EndLost
}
