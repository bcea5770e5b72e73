package ietf

import (
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// quirks are a peer's deviations from the drafts.
type quirks struct {
	// finCancels: on all drafts, a FIN from the peer ends its request.
	finCancels bool
	// wholeGroups: it discards groups without their first object, never fetches missing ones, and
	// fails on some objects and parameters.
	wholeGroups bool
	// contiguous: it supports only groups whose objects are numbered from 0 without gaps.
	contiguous bool
	// oneStream: each of its groups is one subgroup, whose header does not say so.
	oneStream bool
	// settled: it ends or ignores subscriptions that are updated.
	settled bool
	// unfinished: it sends and expects a length before a group's header, supports no priorities or
	// properties there, reads no parameters, advertises nothing, answers no FETCH, never ends a
	// stream, and fails if we end one.
	unfinished bool
}

// Names of implementations in setups.
const (
	browser = "moq-lite-js"  // @moq/net
	rust    = "moq-lite-rs"  // moq-net
	shaka   = "ShakaPlayer/" // followed by its version
	moqNet  = "moq-net-"     // the first two in 0.22, followed by their language and version, and perhaps after the name of a program
)

// quirks returns the quirks for the name in the peer's SETUP, which is the only way to recognise
// them. One implementation has no name: of those that speak 17 and later, only
// mengelbart/moqtransport counts the options of its SETUP.
func (s *Session) quirks() quirks {
	js := s.peerSetup.Implementation == browser
	// Before it supported hidden names, the Rust implementation never fetched the start of a group.
	// It ends some subscriptions whose first group lacks it, and on 17 and later it fails if it is
	// told the largest object.
	former := s.peerSetup.Implementation == rust && !s.peerSetup.Hidden
	// Shaka Player requests the next object of a catalog, which may only have one.
	waits := strings.HasPrefix(s.peerSetup.Implementation, shaka)
	return quirks{
		finCancels: js, wholeGroups: js || former || waits || s.peerSetup.Counted, unfinished: s.peerSetup.Counted,
		oneStream:  strings.Contains(s.peerSetup.Implementation, moqNet) || s.peerSetup.Counted,
		contiguous: strings.HasPrefix(s.peerSetup.Implementation, "moq-lite-"),
		settled:    js || former || s.peerSetup.Counted || s.peerSetup.Implementation == rust && s.v <= moqt.Draft16,
	}
}

// takesObjects reports whether the peer gets the objects of a track or broadcast as they were published. Otherwise it gets
// frames.
func (s *Session) takesObjects(of interface{ IsReplay() bool }) bool {
	q := s.quirks()
	return !q.contiguous && !q.unfinished && !of.IsReplay()
}

// shown returns the largest object that the peer is told. One that needs whole groups is told that
// there is none, so that it starts at the beginning of the newest group.
func (s *Session) shown(at place) place {
	if s.quirks().wholeGroups {
		return place{}
	}
	return at
}

// unfinishedWait is how long a stream that is never ended stays open after the next group has started.
const unfinishedWait = 500 * time.Millisecond

// expireOlder ends all groups but the newest, shortly after another one has started, for a publisher
// that never ends them.
func (p *pull) expireOlder(in *incoming) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.newest == nil || in.group > p.newest.group {
		p.newest, in = in, p.newest
	}
	if in != nil {
		_ = in.stream.SetReadDeadline(time.Now().Add(unfinishedWait)) // the stream may have ended
	}
}

// Assume treats a path as advertised for the rest of the session, if the peer cannot advertise. It
// returns false if it can.
func (s *Session) Assume(path string) bool {
	if !s.quirks().unfinished {
		return false
	}
	k := &s.learnt
	k.mu.Lock()
	running := k.n != nil
	if !running {
		k.assumed = append(k.assumed, path)
	}
	k.mu.Unlock()
	return !running || s.assume(path) == nil
}
