package rights

import (
	"cmp"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/replay"
	"github.com/moqmesh/moqmesh/internal/sidepath"
	"github.com/moqmesh/moqmesh/token"
)

// Credential is what a token of the control API says about its holder. Its methods take the scope file in force, which may be nil.
type Credential struct {
	Account string    // the scope; "" = the API has not signed the token, and only its patterns count
	Stream  string    // absolute path of the stream; "" = the token is for one recording, or is not held to boundaries
	ID      string    // jti, with the marks of package tokenid
	Holder  string    // sub
	KeyID   string    // kid of the key that signed it
	Issued  time.Time // iat
	From    time.Time // when its span begins: see [SpanStart]
}

// SpanStart returns when the span of a viewer's token begins. For a ticket that is when it was first issued, which a renewal carries
// as its nbf. An anonymous viewer's nbf is the [Opening] of the stream; zero = it has always been public.
func SpanStart(c token.Claims) time.Time {
	if tokenid.Anonymous(c.Subject) {
		return c.NotBefore
	}
	return cmp.Or(c.NotBefore, c.IssuedAt)
}

// Closed reports whether the token has been withdrawn, or its account, its stream or the key that signed it has gone.
func (c Credential) Closed(file *token.ScopeFile) bool {
	if c.Account == "" || file == nil {
		return false
	}
	return !c.open(file) || file.Lost(c.ID, c.Issued) || c.KeyID != "" && !file.Knows(c.KeyID) || c.closedWithOthers(c.facts(file))
}

// closedWithOthers reports whether the token is among those that are closed together, because a list cannot name them.
func (c Credential) closedWithOthers(facts token.Stream) bool {
	if tokenid.Anonymous(c.Holder) {
		return facts.ClosedToAnonymous
	}
	return facts.ClosedUntil != 0 && facts.ClosedFrom <= max(c.Issued.Unix(), 0) && c.Issued.Unix() <= facts.ClosedUntil
}

// Reaches reports whether the token may use an absolute path that its patterns cover.
func (c Credential) Reaches(file *token.ScopeFile, path string) bool {
	return !c.Hidden(file, path) && (c.Stream == "" || Reaches(file, c.Stream, path))
}

// Hidden reports whether an absolute path is a replay outside the token's span.
func (c Credential) Hidden(file *token.ScopeFile, path string) bool {
	switch {
	case !replay.Within(path) || !c.HasSpan():
		return false
	case tokenid.Anonymous(c.Holder):
		return Private(file, c.Account, tokenid.Stream(c.ID), path)
	}
	return !c.rewinds(c.facts(file), recordingAt(path))
}

// HasSpan reports whether the token is a viewer's, and so can reach some recordings of a broadcast without reaching all.
func (c Credential) HasSpan() bool {
	return c.Account != "" && !tokenid.IsClip(c.ID) && (tokenid.Stream(c.ID) != "" || tokenid.Anonymous(c.Holder))
}

// rewinds reports whether a ticket reaches a recording of its stream.
func (c Credential) rewinds(facts token.Stream, recording string) bool {
	show := tokenid.Show(c.ID)
	if show == tokenid.AllShows || slices.Contains(facts.Named[show], recording) {
		return true
	}
	lastLive, listed := facts.Aired[recording]
	return listed && (facts.Rewind || tokenid.HasRewind(c.ID)) && (lastLive == 0 || lastLive >= c.From.UnixMilli())
}

// Seat returns the id of the token's seat if only one viewer may watch from it; "" = any number may.
func (c Credential) Seat(file *token.ScopeFile) string {
	marked := tokenid.Seat(c.ID) // which covers the seconds before a new stream's facts arrive
	if marked != "" || file == nil || !c.HasSpan() || tokenid.IsPublisher(c.ID) || c.Holder == "" {
		return marked
	}
	if file.Scopes[c.Account].OneViewer || c.facts(file).OneViewer {
		return tokenid.SeatOf(tokenid.Stream(c.ID), c.Holder)
	}
	return ""
}

func (c Credential) facts(file *token.ScopeFile) token.Stream {
	return factsOf(file, c.Account, tokenid.Stream(c.ID))
}

func factsOf(file *token.ScopeFile, account, streamID string) token.Stream {
	if file == nil {
		return token.Stream{}
	}
	return file.Scopes[account].Streams[streamID]
}

// recordingAt returns the id of the recording whose replay is at an absolute path; "" = the path is that of no replay.
func recordingAt(path string) string {
	path, _ = sidepath.Source(path)
	broadcast, run, ok := replay.Split(path)
	if !ok {
		return ""
	}
	return replay.RecordingID(broadcast, run)
}

// OneViewer reports whether each seat is for one viewer. That is so wherever viewers are limited, unless the owner of the limit has
// asked for shared seats.
func OneViewer(asked, limited, shared bool) bool { return asked || limited && !shared }
