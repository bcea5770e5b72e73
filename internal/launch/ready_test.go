package launch

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

func TestAwaitReady(t *testing.T) {
	asked := 0
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if asked++; asked < 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer srv.Close()
	if err := poll(t.Context(), time.Minute, Serves(srv.URL)); err != nil || asked != 3 {
		t.Errorf("after %d requests %v, want ready after 3", asked, err)
	}
}

func TestAwaitReadyEnds(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusServiceUnavailable)
		cancel()
	}))
	defer srv.Close()
	if err := poll(ctx, time.Minute, Serves(srv.URL)); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

func TestAwaitFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "scope.json")
	written := make(chan error)
	go func() { written <- os.WriteFile(name, nil, 0o600) }()
	if err := errors.Join(poll(t.Context(), time.Minute, FileExists(name)), <-written); err != nil {
		t.Error(err)
	}
}

func TestAwaitFails(t *testing.T) {
	for _, tc := range []struct {
		script  string
		timeout time.Duration
		want    string
	}{
		{"exec sleep 60", time.Millisecond, "child: not ready within 1ms"},
		{"echo no; exit 3", time.Hour, "child: exited before it was ready (exit status 3); the end of its log:\nno"},
	} {
		p, err := Start("child", exec.Command("sh", "-c", tc.script))
		if err != nil {
			t.Fatal(err)
		}
		if err := p.Await(t.Context(), tc.timeout, FileExists("missing")); err == nil || err.Error() != tc.want {
			t.Errorf("Await = %v, want %q", err, tc.want)
		}
		p.Kill()
	}
}
