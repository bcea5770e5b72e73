package cli

import (
	"errors"
	"flag"
	"fmt"
	"net/http"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/session"
	"github.com/moqmesh/moqmesh/token"
)

// The exit statuses, as ExitStatusHelp lists them.
const (
	ExitOK = iota
	ExitFailed
	ExitUsage
	ExitRefused
	ExitNotFound
)

const ExitStatusHelp = `
Exit status: 0 done, 1 failed, 2 wrong usage, 3 refused or not authorised,
4 no such broadcast, track or group.
`

// UsageError is a wrong command line.
type UsageError struct {
	Command string // as it is called, such as "moqmesh token sign"
	Err     error
}

func (e *UsageError) Error() string { return e.Err.Error() }

func (e *UsageError) Unwrap() error { return e.Err }

// helpError is a command line that asks for help.
type helpError struct{ flags *FlagSet }

func (e *helpError) Error() string { return flag.ErrHelp.Error() }

// NotFoundError says in words what is not there, for exit status 4.
type NotFoundError string

func (a NotFoundError) Error() string { return string(a) }

func (a NotFoundError) Is(target error) bool { return target == moq.ErrNotFound }

// Report tells how a command ended and returns the exit status.
func Report(std Streams, command string, err error) int {
	if help, ok := errors.AsType[*helpError](err); ok {
		if o, ok := std.Out.(*outline); ok {
			o.flags = help.flags
		} else {
			fmt.Fprint(std.Out, help.flags.help())
		}
		return ExitOK
	}
	if err == nil {
		return ExitOK
	}
	fmt.Fprintf(std.Err, "%s: %v\n", command, err)
	if wrong, ok := errors.AsType[*UsageError](err); ok {
		fmt.Fprintf(std.Err, "Run %q for help.\n", wrong.Command+" -h")
	}
	return ExitStatus(err)
}

func ExitStatus(err error) int {
	var wrong *UsageError
	var bad *token.Error
	var closed *session.CloseError
	var answer controlapi.Problem
	switch {
	case errors.As(err, &wrong):
		return ExitUsage
	case errors.As(err, &answer) && answer.Status == http.StatusNotFound:
		return ExitNotFound
	case errors.As(err, &answer) && (answer.Status == http.StatusUnauthorized || answer.Status == http.StatusForbidden):
		return ExitRefused
	case errors.Is(err, ErrNotGranted), errors.As(err, &bad), errors.As(err, &closed) && closed.Remote && closed.Code == session.CodeUnauthorized, client.Refused(err):
		return ExitRefused
	case errors.Is(err, moq.ErrNotFound), errors.Is(err, moq.ErrUnroutable):
		return ExitNotFound
	}
	return ExitFailed
}

// ErrNotGranted ends a publisher whose broadcast the relay would ignore.
var ErrNotGranted = errors.New("not allowed to publish")
