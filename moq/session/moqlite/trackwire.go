package moqlite

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/egress"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// The extension that routes the tracks of MoQ Transport between our relays; docs/reference/objects.md has its format. It is
// used if the SETUP of both sides has Objects and Tracks.
const (
	// These begin with the hop id of the relay whose publishers are wanted, and go on like the streams that they extend.
	streamSubscribeAt lite.BidiStream = 0x2d72
	streamTrackAt     lite.BidiStream = 0x2d73

	// answerInfo precedes TRACK_INFO on streamTrackAt.
	answerInfo = 0
	// answerRefusal precedes a publisher's refusal, the last answer on both streams.
	answerRefusal = 0x2e
	// answerRestarted is the last answer on both streams, in place of a reset with [moq.ErrRestarted].
	answerRestarted = 0x2f
	// answerEndReason precedes the publisher's text for the end of a track, after SUBSCRIBE_END on streamSubscribeAt.
	answerEndReason = 0x30
)

// trackRequests has the request that each stream type extends.
var trackRequests = map[lite.BidiStream]lite.BidiStream{
	streamSubscribeAt: streamSubscribeObjects, streamTrackAt: streamTrackObjects,
}

// routesTracks reports whether both sides have the extension.
func (s *Session) routesTracks() bool {
	return s.carriesObjects() && s.peer.Config.Tracks && s.peerExtensions.tracks
}

// Below returns the source for a namespace below that of u.
func (u *upstream) Below(suffix string) moq.Source {
	return &upstream{s: u.s, path: wire.JoinPath(u.path, suffix), below: true}
}

// barred reports whether a track is below what the peer has announced, at a path that it may not publish.
func (u *upstream) barred(key moq.TrackKey) bool {
	return (u.below || key.Suffix != "") && !u.s.peer.Access.Publish(u.broadcast(key))
}

// refusalDialect encodes refusals. Draft 18 has a number for every status.
var refusalDialect = moqt.Dialect{Version: moqt.Draft18}

// appendRefusal appends answerRefusal, and then with their length the stream code that it replaces and the message.
func appendRefusal(b []byte, r *peering.Refusal) []byte {
	b = append(b, answerRefusal)
	start := len(b)
	b = wire.AppendVarint(b, uint64(egress.StreamCode(r)))
	return wire.QUIC.PrefixLength(r.Message.Append(b, refusalDialect), start)
}

// lastAnswer returns the answer that stands for an error, or nil if the stream has to be reset.
func lastAnswer(err error) []byte {
	if refusal, ok := errors.AsType[*peering.Refusal](err); ok {
		return appendRefusal(nil, refusal)
	}
	if errors.Is(err, moq.ErrRestarted) {
		return []byte{answerRestarted}
	}
	return nil
}

// readRefusal returns the error of a lastAnswer that is next, or why it is invalid. It returns nil if something else is
// next, and leaves errors of the stream to the next read.
func readRefusal(r *bufio.Reader) error {
	next, err := r.Peek(1)
	switch {
	case err == nil && next[0] == answerRestarted:
		return moq.ErrRestarted
	case err != nil || next[0] != answerRefusal:
		return nil
	}
	_, _ = r.Discard(1) // it is in the buffer
	body, err := wire.ReadMessage(r, wire.QUIC, maxFields+moqt.MaxReason, nil)
	if err != nil {
		return fmt.Errorf("read refusal: %w", err)
	}
	fields := wire.NewReader(wire.QUIC, body)
	reset := &core.StreamError{Code: core.StreamCode(fields.Varint()), Coded: true, Remote: true}
	kind, body, err := moqt.ReadMessage(bytes.NewReader(fields.Rest()), refusalDialect.Version, nil)
	var m moqt.Message
	if err = cmp.Or(fields.Close(), err); err == nil {
		m, err = moqt.Decode(kind, body, refusalDialect)
	}
	switch m.(type) {
	case moqt.RequestError, moqt.PublishDone:
		return peering.NewRefusal(m, errors.Join(egress.ModelError(reset), reset))
	}
	return errors.Join(moq.ErrMalformed, err)
}

// appendEndReason appends answerEndReason, and then with its length as much of the text as PUBLISH_DONE can have.
func appendEndReason(b []byte, reason string) []byte {
	reason = reason[:min(len(reason), moqt.MaxReason)]
	return append(wire.AppendVarint(append(b, answerEndReason), uint64(len(reason))), reason...)
}

// readEndReason returns the text of an answerEndReason, or "" if something else is next.
func readEndReason(r *bufio.Reader) (string, error) {
	if next, err := r.Peek(1); err != nil || next[0] != answerEndReason {
		return "", nil
	}
	_, _ = r.Discard(1) // it is in the buffer
	body, err := wire.ReadMessage(r, wire.QUIC, moqt.MaxReason, nil)
	if err != nil {
		return "", fmt.Errorf("read the reason for the end: %w", err)
	}
	return string(body), nil
}

// finished reports whether err says that the publishers at one relay have finished a track that others continue, and
// returns their text.
func finished(err error) (reason string, ok bool) {
	r, ok := errors.AsType[*peering.Refusal](err)
	if !ok {
		return "", false
	}
	done, ok := r.Message.(moqt.PublishDone)
	return done.Reason, ok && done.Status == moqt.DoneTrackEnded
}

// escapedName precedes the base64 of a track name that is not UTF-8, which moq-lite cannot carry. Relays that do not know
// this pass the name on as it is.
const escapedName = "\x00base64:"

func needsEscape(name string) bool {
	return !utf8.ValidString(name) || strings.HasPrefix(name, escapedName)
}

// wireName returns a track's name for a request.
func (s *Session) wireName(name string) string {
	if !s.peer.Config.Tracks || !needsEscape(name) {
		return name
	}
	return escapedName + base64.RawURLEncoding.EncodeToString([]byte(name))
}

// trackName is the inverse of wireName.
func (s *Session) trackName(said string) string {
	encoded, escaped := strings.CutPrefix(said, escapedName)
	if !escaped || !s.peer.Config.Tracks {
		return said
	}
	name, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || !needsEscape(string(name)) {
		return said
	}
	return string(name)
}
