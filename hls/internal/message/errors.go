package message

import (
	"errors"
	"net/http"
	"slices"

	"github.com/moqmesh/moqmesh/moq"
)

// StatusError is an error that clients are told.
type StatusError struct {
	Status int
	Text   string
}

func (e *StatusError) Error() string { return e.Text }

// The errors of requests. ErrDetached is passing: the request is tried again.
var (
	ErrNotFound    error = &StatusError{http.StatusNotFound, "not found"}
	ErrNoCMAF      error = &StatusError{http.StatusNotFound, "the broadcast has no HLS: it has no video or audio in CMAF, legacy or LOC with a supported codec"}
	ErrMethod      error = &StatusError{http.StatusMethodNotAllowed, "only GET and HEAD are allowed"}
	ErrDirectives  error = &StatusError{http.StatusBadRequest, "want _HLS_msn at most two segments ahead, and _HLS_part only with it"}
	ErrBadPosition error = &StatusError{http.StatusBadRequest, "at: want a position from the start of the recording, such as 90 or 1:30"}
	ErrLate        error = &StatusError{http.StatusServiceUnavailable, "the broadcast has brought nothing new in time"}
	ErrNoIndex     error = &StatusError{http.StatusServiceUnavailable, "neither the publisher nor an archive writes an HLS index"}
	ErrNoRelay     error = &StatusError{http.StatusServiceUnavailable, "no relay is connected"}
	ErrFull        error = &StatusError{http.StatusServiceUnavailable, "the server is at its limit of broadcasts or memory, and this account has its share"}
	ErrBusy        error = &StatusError{http.StatusServiceUnavailable, "the server is loading or sending as much as it may, and this account has its share"}
	ErrStopped     error = &StatusError{http.StatusServiceUnavailable, "the server has stopped reading the broadcast"}
	ErrDetached    error = &StatusError{http.StatusServiceUnavailable, "the relay that had the recording is gone"}
	ErrArchive     error = &StatusError{http.StatusBadGateway, "the archive has not opened the recording"}
	ErrUpstream    error = &StatusError{http.StatusBadGateway, "the broadcast cannot be read"}
)

// ErrMismatch keeps a URL from ever yielding other bytes.
var ErrMismatch = errors.New("the frames are not those that the index describes")

// Public returns what a client is told of an error.
func Public(err error) *StatusError {
	if known, ok := errors.AsType[*StatusError](err); ok {
		return known
	}
	if errors.Is(err, moq.ErrNotFound) || errors.Is(err, moq.ErrUnroutable) || errors.Is(err, ErrMismatch) {
		return Public(ErrNotFound)
	}
	return Public(ErrUpstream)
}

// Interrupted reports whether an error is one that a change of relays causes.
func Interrupted(err error) bool {
	return slices.ContainsFunc([]error{ErrDetached, ErrNoRelay, moq.ErrClosed, moq.ErrCancelled, moq.ErrUnroutable}, func(e error) bool { return errors.Is(err, e) })
}

// StatusOf returns the HTTP status of an error.
func StatusOf(err error) int { return Public(err).Status }
