package client

import (
	"errors"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq/session"
)

func TestRetryWait(t *testing.T) {
	const ms = time.Millisecond
	full := func(reason string) error { return &session.CloseError{Code: 567, Reason: reason, Remote: true} }
	for _, tt := range []struct {
		err         error
		least, most time.Duration
	}{
		{errors.New("timeout"), 500 * ms, 1000 * ms},
		{full("full; retry-ms=8000"), 8000 * ms, 8800 * ms},
		{full("full; retry-ms=0"), 100 * ms, 110 * ms},
	} {
		for range 100 {
			if got := retryWait(tt.err, time.Second); got < tt.least || got > tt.most {
				t.Fatalf("after %v: a wait of %v, want %v to %v", tt.err, got, tt.least, tt.most)
			}
		}
	}
}
