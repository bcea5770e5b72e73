package logging

import (
	"bufio"
	"crypto/x509"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// Who logs goes on though nobody reads the log, and who reads it later learns what is missing.
func TestLogThatNobodyReads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		log, _ := New(w, Config{Format: "json"})
		began := time.Now()
		for range 100 {
			log.Info("before")
		}
		if took := time.Since(began); took > writeTimeout {
			t.Errorf("100 lines took %v", took)
		}
		lines := bufio.NewScanner(r)
		for i, want := range []string{`"before"`, `"skipped":99`, `"after"`} {
			if !lines.Scan() || !strings.Contains(lines.Text(), want) {
				t.Fatalf("line %d is %s, want %s", i+1, lines.Text(), want)
			}
			if i == 0 {
				synctest.Wait()
				go log.Info("after")
			}
		}
	})
}

func TestSteady(t *testing.T) {
	end := time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)
	expired := func(now time.Time) error {
		_, err := (&x509.Certificate{Raw: []byte{0}, NotAfter: end}).Verify(x509.VerifyOptions{CurrentTime: now, Roots: x509.NewCertPool()})
		return err
	}
	reset := func(from int) error {
		at := func(port int) net.Addr { return &net.TCPAddr{IP: net.IPv6loopback, Port: port} }
		return &net.OpError{Op: "read", Net: "tcp", Source: at(from), Addr: at(443), Err: os.NewSyscallError("read", syscall.ECONNRESET)}
	}
	for want, errs := range map[string][2]error{
		"x509: certificate has expired or is not yet valid: it is after 2026-12-01T00:00:00Z": {expired(end.Add(time.Hour)), expired(end.Add(2 * time.Hour))},
		"read tcp [::1]:443: read: connection reset by peer":                                  {reset(40001), reset(40002)},
	} {
		for _, err := range errs {
			if got := Steady(err.Error()); got != want {
				t.Errorf("%v becomes %q, want %q", err, got, want)
			}
		}
	}
}
