package ingress

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
)

// quic-go returns the last bytes before a RESET_STREAM_AT together with the error.
func TestDataWithAResetIsParsed(t *testing.T) {
	errReset := errors.New("reset")
	r := NewReader(iotest.DataErrReader(io.MultiReader(strings.NewReader("header"), iotest.ErrReader(errReset))))
	defer r.Release()
	if err := r.More(); err != nil || string(r.Have) != "header" {
		t.Fatalf("More() = %v with %q, want the header first", err, r.Have)
	}
	if err := r.More(); !errors.Is(err, errReset) {
		t.Errorf("More() = %v, want the reset", err)
	}
}
