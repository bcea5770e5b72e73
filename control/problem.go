package control

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/agentdocs"
	"github.com/moqmesh/moqmesh/control/internal/idempotency"
	"github.com/moqmesh/moqmesh/control/internal/limits"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// Problem is the response to a failed request (RFC 9457).
type Problem struct {
	Title  string   `json:"title" doc:"the status in words"`
	Status int      `json:"status" doc:"the HTTP status"`
	Code   string   `json:"code" required:"false" doc:"what kind of problem it is, such as exists or limit; the manual lists all. Releases up to 0.4.0 send none"`
	Detail string   `json:"detail,omitempty" doc:"what is wrong with this request"`
	Errors []string `json:"errors,omitempty" doc:"all errors, with their places"`
	retry  int      // Retry-After in seconds; 0 = retrying does not help
}

func (p *Problem) Error() string  { return p.Detail }
func (p *Problem) GetStatus() int { return p.Status }

// ContentType makes huma use the media type of problems.
func (p *Problem) ContentType(string) string { return "application/problem+json" }

// GetHeaders returns Retry-After or WWW-Authenticate where one applies.
func (p *Problem) GetHeaders() http.Header {
	switch {
	case p.Status == http.StatusUnauthorized:
		return http.Header{"WWW-Authenticate": {"Bearer"}}
	case p.retry == 0:
		return nil
	}
	return http.Header{"Retry-After": {strconv.Itoa(p.retry)}}
}

func (p *Problem) body() []byte {
	b, err := json.Marshal(p)
	if err != nil { // these are strings and a number
		panic(err)
	}
	return b
}

func problem(status int, detail string) *Problem {
	return &Problem{Title: http.StatusText(status), Status: status, Code: string(codeOf(status)), Detail: detail}
}

// Errors that do not come from the store.
var (
	errTooMany    = errors.New("too many calls from this address")
	errWrongKeys  = errors.New("too many calls with a wrong key from this address")
	errNotReady   = errors.New("the store has not been read yet")
	errSuspended  = errors.New("the account is suspended")
	errClockAhead = errors.New("the clock of this machine is ahead of the database's")
	errNoFleet    = errors.New("there is no fleet file")
)

func init() {
	// huma creates its validation errors with this function. Values are left out, since a request may hold a secret. An
	// invalid body is 400 here, not 422.
	huma.NewError = func(status int, detail string, errs ...error) huma.StatusError {
		if status == http.StatusUnprocessableEntity {
			status = http.StatusBadRequest
		}
		p := problem(status, detail)
		for _, err := range errs {
			text := err.Error()
			if d, ok := err.(huma.ErrorDetailer); ok {
				d := d.ErrorDetail()
				text = d.Location + ": " + d.Message
			}
			p.Errors = append(p.Errors, text)
		}
		return p
	}
}

// explainer turns errors into responses, and reports failures of the store.
type explainer struct {
	docs        *agentdocs.Cache
	log         *slog.Logger
	warn        warnFunc
	storeErrors prometheus.Counter
}

// explain turns an error into a response. Details that are only for the operator are logged.
func (s explainer) explain(err error) *Problem {
	var p *Problem
	var full *store.LimitError
	switch {
	case errors.As(err, &p):
	case errors.As(err, new(limits.FullError)):
		p = problem(http.StatusConflict, err.Error()).as(codeLimit)
	case errors.As(err, &full) && (full.What == store.StreamsLimit || full.What == store.TranscodedLimit):
		p = problem(http.StatusConflict, full.Error()).as(codeLimit)
	case errors.As(err, &full):
		p = problem(http.StatusServiceUnavailable, full.Error()).as(codeLimit)
		p.retry = 10
	case errors.Is(err, errSuspended): // a 4xx would make players give up, and they would not be back when the account is
		p = problem(http.StatusServiceUnavailable, errSuspended.Error()).as(codeSuspended)
		p.retry = 30
	case errors.Is(err, store.ErrUnconfirmed):
		p = problem(http.StatusServiceUnavailable, store.ErrUnconfirmed.Error()).as(codeUnconfirmed)
		p.retry = 2
	case errors.Is(err, access.ErrDenied):
		p = problem(http.StatusUnauthorized, "the credential for this call is missing or wrong")
	case errors.Is(err, errTooMany), errors.Is(err, errWrongKeys), errors.Is(err, limits.ErrCalls):
		p = problem(http.StatusTooManyRequests, err.Error())
		p.retry = 1
	case errors.Is(err, limits.ErrReceipts):
		p = problem(http.StatusTooManyRequests, err.Error()).as(codeTooManyKeys)
		p.retry = 60
	case errors.Is(err, idempotency.ErrReused): // this status and the next are from the draft's "Error Handling"
		p = problem(http.StatusUnprocessableEntity, err.Error()).as(codeKeyReused)
	case errors.Is(err, idempotency.ErrInProgress), errors.Is(err, store.ErrRepeated):
		p = problem(http.StatusConflict, idempotency.ErrInProgress.Error()).as(codeKeyInUse)
		p.retry = 1
	case errors.Is(err, store.ErrNotFound):
		p = problem(http.StatusNotFound, "there is no such thing here")
	case errors.Is(err, errNoFleet):
		p = problem(http.StatusNotFound, err.Error()).as(codeNotConfigured)
	case errors.Is(err, store.ErrExists):
		p = problem(http.StatusConflict, "it exists already").as(codeExists)
	case errors.Is(err, store.ErrLost): // not 410: that would tell the player that it was sent away and must not come back by itself
		p = problem(http.StatusUnauthorized, "the API no longer knows this seat, as after its store was restored from a backup: take another one").as(codeSeatUnknown)
	case errors.Is(err, store.ErrEnded):
		p = problem(http.StatusGone, "the seat has ended").as(codeSeatEnded)
	case errors.Is(err, store.ErrTooMany):
		p = problem(http.StatusConflict, store.ErrTooMany.Error()).as(codeLimit)
	case errors.Is(err, store.ErrCrowded):
		p = problem(http.StatusServiceUnavailable, store.ErrCrowded.Error()).as(codeCrowded)
		p.retry = 10
	case errors.Is(err, context.Canceled): // the client is gone
		p = problem(http.StatusServiceUnavailable, "the request was given up")
	default:
		s.storeErrors.Inc()
		s.logFailure(err)
		p = problem(http.StatusServiceUnavailable, store.Cause(err))
		p.retry = 2
	}
	return p
}

// logFailure logs a failure of the store. An outage is logged once by the cache. If that still reads the store, as
// when another program has it locked, a warning is logged here from time to time.
func (s explainer) logFailure(err error) {
	if !store.Unreachable(err) && !errors.Is(err, errNotReady) {
		s.log.Warn("request failed", "err", err)
		return
	}
	s.log.Debug("request failed", "err", err)
	if s.docs.Up() {
		s.warn(time.Now(), "store", "", "the store is too slow for some calls", "err", err)
	}
}
