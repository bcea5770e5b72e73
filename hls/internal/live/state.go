package live

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/moqmesh/moqmesh/hls/internal/parts"
	"github.com/moqmesh/moqmesh/hls/internal/upstream"
)

// state is what a stream is doing about its publisher.
//
//	     ┌──────────── the source fails or ends ────────────┐
//	     ▼                                                  │
//	searching ──first catalog──▶ numbering ──has its span──▶ following
//
// A stream ends in any state: when no publisher returns in time, when the next one does not fit, or when it stops.
type state uint8

const (
	searching state = iota // it has no source, and keeps its playlists as they are
	numbering              // a publisher is known, and its place in the playlists is not
	following              // the playlists grow with the index
	ended                  // the playlists never change again
)

// author is who writes the index of the current run, and so decides where segments begin. Package resume stores its values.
type author uint8

const (
	noAuthor         author = iota // no catalog has come
	publisherIndexes               // the media and the index come from the broadcast
	archiveIndexes                 // both come from its replay; the stream waits for an archive that is away
	serverIndexes                  // this server does, as a run of its own that no other server has
)

// numberer is who has numbered the spans, and so decides the sequence numbers and timestamps after a takeover.
// Package resume stores its values.
type numberer uint8

const (
	unnumbered     numberer = iota // there is no span yet
	indexNumbers                   // there is one span, which keeps the numbers of its index
	archiveNumbers                 // the spans are those of the archive, which all servers follow
	serverNumbers                  // this server has numbered the last takeover, and others may differ
)

func (s state) String() string { return [...]string{"searching", "numbering", "following", "ended"}[s] }

// enterLocked changes the state, unless the stream has ended. from is the attachment while it is following.
func (st *Stream) enterLocked(next state, from *upstream.Attachment) {
	if st.state != ended {
		st.state, st.attached = next, from
		st.Changed.Open()
	}
}

// Check returns the invariant that the stream breaks, if any. They hold whenever its lock is free.
func (st *Stream) Check() error {
	st.Mu.Lock()
	defer st.Mu.Unlock()
	if err := cmp.Or(st.checkStateLocked(), st.checkSpansLocked()); err != nil {
		return fmt.Errorf("stream %s, %v: %w", st.Broadcast, st.state, err)
	}
	for _, x := range st.renditions {
		if err := cmp.Or(x.CheckLocked(), x.checkWindowLocked(), x.checkPlacesLocked()); err != nil {
			return fmt.Errorf("stream %s, %v, rendition %s: %w", st.Broadcast, st.state, x.Field.Name, err)
		}
	}
	for name, t := range st.transcoding.played {
		if err := cmp.Or(t.CheckLocked(), t.checkOriginalLocked()); err != nil {
			return fmt.Errorf("stream %s, %v, transcoded rendition %s: %w", st.Broadcast, st.state, name, err)
		}
	}
	return nil
}

func (st *Stream) checkStateLocked() error {
	switch {
	case (st.attached != nil) != (st.state == following):
		return errors.New("only a stream that is following has an attachment")
	case (st.Over != nil) != (st.state == ended):
		return errors.New("only a stream that has ended has a reason for that")
	case (st.numberer == unnumbered) != (len(st.spans) == 0):
		return errors.New("spans without a numberer, or the reverse")
	case st.numberer == unnumbered && (st.state == following || st.author != noAuthor):
		return errors.New("it follows an index without a span")
	case st.author == noAuthor && len(st.renditions) > 0:
		return errors.New("renditions without an author")
	case st.numberer == indexNumbers && (len(st.spans) > 1 || st.takeovers > 0):
		return errors.New("a takeover that nobody has numbered")
	case st.numberer == serverNumbers && st.takeovers == 0:
		return errors.New("this server numbers without a takeover")
	}
	return nil
}

// checkSpansLocked demands spans in order that belong to the same playlists, of which the last is the current run's.
func (st *Stream) checkSpansLocked() error {
	for i, s := range st.spans {
		switch {
		case s.HLS == nil || s.HLS.Playlist != st.spans[0].HLS.Playlist:
			return fmt.Errorf("span %d is not in these playlists", s.Number)
		case i > 0 && (s.Number <= st.spans[i-1].Number || st.spans[i-1].Open):
			return fmt.Errorf("span %d does not follow a closed one", s.Number)
		case i == len(st.spans)-1 && s.Source != st.id:
			return fmt.Errorf("the last span is of run %s, and the stream follows %s", s.Source, st.id)
		}
	}
	return nil
}

// checkWindowLocked demands that the playlist ends with the stream, and that its segments have their media.
func (x *rendition) checkWindowLocked() error {
	if st := x.stream; x.Media.Ended != (st.state == ended) && !st.Stopped() {
		return errors.New("the playlist and the stream do not end together")
	}
	for _, s := range x.Media.Segments {
		if !s.Missing && parts.Size(s.Parts) == 0 {
			return fmt.Errorf("segment %d is listed without media", s.Sequence)
		}
	}
	return nil
}

// checkPlacesLocked demands that each listed segment is where the spans say, so that its URL leads back to it.
func (x *rendition) checkPlacesLocked() error {
	for _, s := range slices.Concat(x.Media.Segments, x.Media.Open) {
		if sequence, ok := x.sequenceOfLocked(s.Folder.Run, s.File.Sequence); !ok || sequence != s.Sequence {
			return fmt.Errorf("segment %d has the URL of another: %d of run %s", s.Sequence, s.File.Sequence, s.Folder.Run)
		}
	}
	return nil
}

// checkOriginalLocked demands that a transcoded playlist is never ahead of the one that it is made of.
func (t *transcodedRendition) checkOriginalLocked() error {
	if t.ReadyLocked() && t.Media.Next() > t.original.Media.Next() {
		return fmt.Errorf("it lists segment %d before its original does", t.Media.Next()-1)
	}
	return nil
}
