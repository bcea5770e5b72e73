package demo

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

func TestAwaitReady(t *testing.T) {
	asked := 0
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if asked++; asked < 3 {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer srv.Close()
	if err := AwaitReady(t.Context(), srv.URL); err != nil || asked != 3 {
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
	if err := AwaitReady(ctx, srv.URL); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

func TestAwaitFile(t *testing.T) {
	name := filepath.Join(t.TempDir(), "scope.json")
	written := make(chan error)
	go func() { written <- os.WriteFile(name, nil, 0o600) }()
	if err := errors.Join(AwaitFile(t.Context(), name), <-written); err != nil {
		t.Error(err)
	}
}
