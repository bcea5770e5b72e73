package main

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

// The exit statuses, as statuses tells them.
const (
	exitOK = iota
	exitFailed
	exitUsage
	exitRefused
	exitNotFound
)

const statuses = `
Exit status: 0 done, 1 failed, 2 wrong usage, 3 refused or not authorised,
4 no such broadcast, track or group.
`

// usageError is a wrong command line.
type usageError struct {
	command string // as it is called, such as "moqmesh token sign"
	err     error
}

func (e *usageError) Error() string { return e.err.Error() }

func (e *usageError) Unwrap() error { return e.err }

// helpError is a command line that asks for help.
type helpError struct{ flags *flagSet }

func (e *helpError) Error() string { return flag.ErrHelp.Error() }

// absent says in words what is not there, for exit status 4.
type absent string

func (a absent) Error() string { return string(a) }

func (a absent) Is(target error) bool { return target == moq.ErrNotFound }

// report tells how a command ended and returns the exit status.
func report(std streams, command string, err error) int {
	if help, ok := errors.AsType[*helpError](err); ok {
		if o, ok := std.out.(*outline); ok {
			o.flags = help.flags
		} else {
			fmt.Fprint(std.out, help.flags.help())
		}
		return exitOK
	}
	if err == nil {
		return exitOK
	}
	fmt.Fprintf(std.err, "%s: %v\n", command, err)
	if wrong, ok := errors.AsType[*usageError](err); ok {
		fmt.Fprintf(std.err, "Run %q for help.\n", wrong.command+" -h")
	}
	return exitStatus(err)
}

func exitStatus(err error) int {
	var wrong *usageError
	var bad *token.Error
	var closed *session.CloseError
	var answer controlapi.Problem
	switch {
	case errors.As(err, &wrong):
		return exitUsage
	case errors.As(err, &answer) && answer.Status == http.StatusNotFound:
		return exitNotFound
	case errors.As(err, &answer) && (answer.Status == http.StatusUnauthorized || answer.Status == http.StatusForbidden):
		return exitRefused
	case errors.Is(err, errNotGranted), errors.As(err, &bad), errors.As(err, &closed) && closed.Remote && closed.Code == session.CodeUnauthorized, client.Refused(err):
		return exitRefused
	case errors.Is(err, moq.ErrNotFound), errors.Is(err, moq.ErrUnroutable):
		return exitNotFound
	}
	return exitFailed
}
