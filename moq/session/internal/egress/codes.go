package egress

import (
	"context"
	"errors"

	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session/core"
)

// streamCodes has the stream codes for the errors of package moq.
var streamCodes = []struct {
	err  error
	code core.StreamCode
}{
	{moq.ErrNotFound, core.StreamNotFound},
	{moq.ErrUnroutable, core.StreamUnroutable},
	{moq.ErrCancelled, core.StreamCancelled},
	{moq.ErrClosed, core.StreamCancelled},
	{moq.ErrExpired, core.StreamExpired},
	{moq.ErrEvicted, core.StreamEvicted},
	{moq.ErrWrongSize, core.StreamWrongSize},
	{moq.ErrFrameTooLarge, core.StreamFrameTooLarge},
	{moq.ErrGroupTooLarge, core.StreamGroupTooLarge},
	{moq.ErrTimestamp, core.StreamTimestamp},
	{moq.ErrMalformed, core.StreamMalformed},
	{moq.ErrDuplicate, core.StreamCancelled},
	{moq.ErrGoingAway, core.StreamGoingAway},
	{moq.ErrTimeout, core.StreamControlTimeout},
}

// formerCodes are those of relays before 0.17, unless they have another meaning today. Streams and
// sessions had the same codes then.
var formerCodes = map[core.StreamCode]error{
	13: moq.ErrNotFound,
	14: moq.ErrWrongSize,
	24: moq.ErrCancelled, // "dropped"
	25: moq.ErrClosed,
	26: moq.ErrExpired, // "lagged"
	27: moq.ErrFrameTooLarge,
	29: moq.ErrTimestamp,
	30: moq.ErrUnroutable,
	31: moq.ErrEvicted,
}

// StreamCode returns the code to reset a stream with.
func StreamCode(err error) core.StreamCode {
	for _, c := range streamCodes {
		if errors.Is(err, c.err) {
			return c.code
		}
	}
	var reset *core.StreamError
	if errors.As(err, &reset) && reset.Coded {
		return reset.Code
	}
	if errors.Is(err, context.Canceled) {
		return core.StreamCancelled
	}
	return core.StreamInternal
}

// ModelError translates the end of a stream or connection into an error of package moq. It returns
// other errors unchanged.
func ModelError(err error) error {
	var reset *core.StreamError
	switch {
	case core.Ended(err):
		return moq.ErrClosed
	case !errors.As(err, &reset):
		return err
	}
	if !reset.Coded || reset.Code == core.StreamInternal {
		return moq.ErrCancelled
	}
	for _, c := range streamCodes {
		if reset.Code == c.code {
			return c.err
		}
	}
	if former, ok := formerCodes[reset.Code]; ok {
		return former
	}
	return err
}
