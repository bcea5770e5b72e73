package ietf

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
	"github.com/moqmesh/moqmesh/moq/session/internal/peering"
	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

// violation is an error that closes the session with a code.
func violation(code moqt.CloseCode, format string, args ...any) error {
	return &peering.Violation{Code: core.SessionCode(code), Err: fmt.Errorf(format, args...)}
}

// undecodable is an error while decoding a message. It determines the close code.
func undecodable(err error) error { return violation(moqt.CloseCodeFor(err), "%w", err) }

// errPeerCancelled: the peer has ended a request.
var errPeerCancelled = fmt.Errorf("given up by the peer: %w", moq.ErrCancelled)

// refusal is a REQUEST_ERROR from the peer.
type refusal struct{ moqt.RequestError }

func (r refusal) Error() string {
	if r.Code == moqt.OtherRequestCode {
		return fmt.Sprintf("refused by the peer with %#x (%s)", r.Number, r.Reason)
	}
	return fmt.Sprintf("refused by the peer: %s (%s)", r.Code, r.Reason)
}

// answers reports whether the peer answered a request that ended with err, which can be nil. A
// timeout at another relay is not an answer.
func answers(err error) bool {
	var refused refusal
	return err == nil || errors.As(err, &refused) && refused.Code != moqt.Timeout
}

// requestCodes has the codes to refuse requests with for the errors of package moq. In the other
// direction a code means the first of its errors, unless the text is that of another: a relay that
// has temporarily lost its route has no code of its own.
var requestCodes = []struct {
	err  error
	code moqt.RequestCode
}{
	{moq.ErrNotFound, moqt.DoesNotExist},
	{moq.ErrUnroutable, moqt.DoesNotExist},
	{moq.ErrGoingAway, moqt.GoingAway},
	{moq.ErrTimeout, moqt.Timeout},
	{moq.ErrMalformed, moqt.MalformedTrack},
	{errUnpublished, moqt.Timeout},
	{errTooMuch, moqt.ExcessiveLoad},
	{errUnsupported, moqt.NotSupported},
	{errMandatory, moqt.UnsupportedExtension},
	{errRange, moqt.InvalidRange},
	{errNoSubscription, moqt.InvalidJoiningRequestID},
	{errRepeated, moqt.DuplicateSubscription},
	{errUninterested, moqt.Uninterested},
	{errOverlap, moqt.PrefixOverlap},
	{errUnauthorized, moqt.Unauthorized},
}

// Reasons for refusing a request that package moq does not have.
var (
	errTooMuch      = errors.New("over a limit")
	errUnsupported  = errors.New("not supported")
	errMandatory    = errors.New("unknown mandatory track property")
	errRange        = errors.New("no such range")
	errRepeated     = errors.New("subscribed already")
	errUninterested = errors.New("not wanted")
	errOverlap      = errors.New("asked for already")
	errUnauthorized = errors.New("not allowed")
	errUnpublished  = errors.New("not published in time")
)

// requestCode returns the code and text to refuse a request with.
func requestCode(err error) (moqt.RequestCode, string) {
	if peering.Overloaded(err) {
		err = errTooMuch
	}
	if errors.Is(err, moq.ErrRestarted) {
		return moqt.DoesNotExist, restartedReason
	}
	if err == errWithheld {
		return moqt.DoesNotExist, err.Error()
	}
	for _, c := range requestCodes {
		if errors.Is(err, c.err) {
			return c.code, c.err.Error()
		}
	}
	return moqt.InternalError, moqt.InternalError.String()
}

// streamCodes has the stream codes for the errors of package moq.
var streamCodes = []struct {
	err  error
	code moqt.StreamCode
}{
	{moq.ErrCancelled, moqt.StreamCancelled},
	{moq.ErrClosed, moqt.StreamSessionClosed},
	{moq.ErrExpired, moqt.StreamDeliveryTimeout},
	{moq.ErrEvicted, moqt.StreamDeliveryTimeout},
	{moq.ErrExpired, moqt.StreamTooFarBehind},
	{moq.ErrGoingAway, moqt.StreamGoingAway},
	{moq.ErrMalformed, moqt.StreamMalformedTrack},
}

// httpNotFound is used by browsers and older Rust peers instead of DOES_NOT_EXIST.
const httpNotFound = 404

// publisherSaid returns the message with which a publisher has refused or ended a track, if err is that.
func publisherSaid[M moqt.Message](err error) (m M, ok bool) {
	if r, is := errors.AsType[*peering.Refusal](err); is {
		m, ok = r.Message.(M)
	}
	return m, ok
}

// failedDone returns the last message of a subscription that ends with an error.
func failedDone(id uint64, err error) moqt.PublishDone {
	m, ok := publisherSaid[moqt.PublishDone](err)
	if !ok {
		m.Status, m.Reason = doneStatus(err), err.Error()
	}
	if errors.Is(err, moq.ErrRestarted) {
		m.Reason = restartedReason
	}
	m.RequestID = id
	return m
}

// keepMessage adds the peer's message to the error that it means, if we are a relay, which passes it on.
func (s *Session) keepMessage(m moqt.Message, means error) error {
	if !s.peer.Config.Tracks {
		return means
	}
	return peering.NewRefusal(m, means)
}

// modelError translates the end of a request, stream or connection into an error of package moq. It
// returns other errors unchanged.
func (s *Session) modelError(err error) error {
	if refused, ok := errors.AsType[refusal](err); ok {
		if s.restarted(refused.Reason) {
			return moq.ErrRestarted
		}
		return s.keepMessage(refused.RequestError, s.meaningOf(err))
	}
	return s.meaningOf(err)
}

func (s *Session) meaningOf(err error) error {
	var (
		refused refusal
		reset   *core.StreamError
	)
	switch {
	case core.Ended(err):
		return moq.ErrClosed
	case peering.Overloaded(err):
		return err
	case errors.As(err, &refused) && refused.Code == moqt.ExcessiveLoad:
		return fmt.Errorf("%w: %w", errTooMuch, &core.StreamError{Code: core.StreamOverloaded, Coded: true, Remote: true})
	case errors.As(err, &refused) && refused.Code == moqt.OtherRequestCode && refused.Number == httpNotFound:
		return moq.ErrNotFound
	case errors.As(err, &refused):
		var meant error
		for _, c := range requestCodes {
			if c.code == refused.Code && (meant == nil || c.err.Error() == refused.Reason) {
				meant = c.err
			}
		}
		return cmp.Or(meant, moq.ErrCancelled)
	case errors.As(err, &reset):
		code, _ := moqt.ParseStreamCode(uint64(reset.Code), s.v)
		for _, c := range streamCodes {
			if c.code == code {
				return c.err
			}
		}
		return moq.ErrCancelled
	}
	return err
}

// streamCode returns the number of a code in this draft.
func (s *Session) streamCode(c moqt.StreamCode) core.StreamCode {
	return core.StreamCode(c.Number(s.v))
}
