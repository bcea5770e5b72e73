package listener

import (
	"errors"
	"log/slog"
	"net"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

// troubled is a listener that fails with each of its errors before it accepts.
type troubled struct {
	net.Listener
	errs []error
}

func (l *troubled) Accept() (net.Conn, error) {
	if len(l.errs) > 0 {
		err := l.errs[0]
		l.errs = l.errs[1:]
		return nil, &net.OpError{Op: "accept", Err: err}
	}
	c, _ := net.Pipe()
	return c, nil
}

func (l *troubled) Close() error { return nil }

// Failures to accept are counted by kind, waited out and never fatal.
func TestAcceptGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := new(testlog.Log)
		l := New(&troubled{errs: []error{
			syscall.EMFILE, syscall.EMFILE, syscall.ECONNABORTED, errors.New("odd"),
		}}, "web", false, slog.New(slog.NewTextHandler(log, nil)))
		began := time.Now()
		time.AfterFunc(500*time.Millisecond, func() {
			if l.Stalled(time.Now()) != 500*time.Millisecond {
				t.Errorf("stalled for %v, want 500ms", l.Stalled(time.Now()))
			}
		})
		c, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		c.Close()
		if took := time.Since(began); took < 750*time.Millisecond || took > 1500*time.Millisecond { // 100 + 200 + 400 + 800 ms, at least half of it
			t.Errorf("accepted after %v", took)
		}
		for class, want := range []uint64{1, 2, 1} {
			if got := l.failures[class].Load(); got != want {
				t.Errorf("%s: %d failures, want %d", Failures[class], got, want)
			}
		}
		if l.Stalled(time.Now()) != 0 || strings.Count(log.String(), "level=WARN") != 1 ||
			!strings.Contains(log.String(), "listener is accepting again") {
			t.Errorf("stalled for %v after that, log:\n%s", l.Stalled(time.Now()), log)
		}
	})
}

// Closing ends a wait between two attempts.
func TestCloseWhileStalled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(&troubled{errs: []error{syscall.EMFILE}}, "web", false, slog.New(slog.DiscardHandler))
		time.AfterFunc(10*time.Millisecond, func() { l.Close() })
		if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("Accept = %v, want closed", err)
		}
	})
}

// Clients cannot take the last descriptors: the relay's agent would have no answer, and
// the relay no keys and certificates.
func TestLastDescriptorsAreNotForClients(t *testing.T) {
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	log := new(testlog.Log)
	l := New(ln, "web", false, slog.New(slog.NewTextHandler(log, nil)))
	l.files = 1
	accepted := make(chan error)
	go func() {
		_, err := l.Accept()
		accepted <- err
	}()
	c, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := c.Read(make([]byte, 1)); err == nil {
		t.Error("the connection is served")
	}
	l.Close()
	if err := <-accepted; !errors.Is(err, net.ErrClosed) {
		t.Errorf("Accept = %v, want closed", err)
	}
	if got := l.failures[1].Load(); got != 1 || !strings.Contains(log.String(), "the last ones are kept for the relay") {
		t.Errorf("%d failures as %s, log:\n%s", got, Failures[1], log)
	}
}
