package server

import (
	"errors"
	"net/http"
	"slices"

	"github.com/moqmesh/moqmesh/moq"
)

// statusError is an error that clients are told.
type statusError struct {
	status int
	text   string
}

func (e *statusError) Error() string { return e.text }

var (
	errNotFound   error = &statusError{http.StatusNotFound, "not found"}
	errNoCMAF     error = &statusError{http.StatusNotFound, "the broadcast has no HLS: it has no video or audio in CMAF, legacy or LOC with a supported codec"}
	errMethod     error = &statusError{http.StatusMethodNotAllowed, "only GET and HEAD are allowed"}
	errDirectives error = &statusError{http.StatusBadRequest, "want _HLS_msn at most two segments ahead, and _HLS_part only with it"}
	errLate       error = &statusError{http.StatusServiceUnavailable, "the broadcast has brought nothing new in time"}
	errNoIndex    error = &statusError{http.StatusServiceUnavailable, "neither the publisher nor an archive writes an HLS index"}
	errNoRelay    error = &statusError{http.StatusServiceUnavailable, "no relay is connected"}
	errFull       error = &statusError{http.StatusServiceUnavailable, "the server is at its limit of broadcasts or memory, and this account has its share"}
	errBusy       error = &statusError{http.StatusServiceUnavailable, "the server is loading or sending as much as it may, and this account has its share"}
	errStopped    error = &statusError{http.StatusServiceUnavailable, "the server has stopped reading the broadcast"}
	errDetached   error = &statusError{http.StatusServiceUnavailable, "the relay that had the recording is gone"}
	errArchive    error = &statusError{http.StatusBadGateway, "the archive has not opened the recording"}
	errUpstream   error = &statusError{http.StatusBadGateway, "the broadcast cannot be read"}
)

// public returns what a client is told of an error.
func public(err error) *statusError {
	if known, ok := errors.AsType[*statusError](err); ok {
		return known
	}
	if errors.Is(err, moq.ErrNotFound) || errors.Is(err, moq.ErrUnroutable) || errors.Is(err, errMismatch) {
		return public(errNotFound)
	}
	return public(errUpstream)
}

// interrupted reports whether an error is one that a change of relays causes.
func interrupted(err error) bool {
	return slices.ContainsFunc([]error{errDetached, errNoRelay, moq.ErrClosed, moq.ErrCancelled, moq.ErrUnroutable}, func(e error) bool { return errors.Is(err, e) })
}

func statusOf(err error) int { return public(err).status }
