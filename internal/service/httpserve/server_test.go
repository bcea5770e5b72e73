package httpserve

import (
	"context"
	"net"
	"net/http"
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
)

// A panic ends one request and is logged with its stack, but cannot flood the log. An abort on purpose is not logged.
func TestPanicIsLogged(t *testing.T) {
	for cause, want := range map[any]int{"no such number": 5, http.ErrAbortHandler: 0} {
		log := new(testlog.Log)
		handler := http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(cause) })
		ctx, stop := context.WithCancel(t.Context())
		g, err := Listen(ctx, log.Logger(), InternalPort("127.0.0.1:0", handler))
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			defer stop()
			for range 10 {
				if _, err := http.Get("http://" + g.Addrs()["internal"]); err == nil {
					t.Error("the request was answered")
				}
			}
		}()
		if err := g.Run(ctx); err != nil || log.Count("level=ERROR") != want || log.Count("server_test.go") != want {
			t.Errorf("%v: Run = %v; want nil, and %d errors with their stacks in:\n%s", cause, err, want, log)
		}
	}
}

func TestListenNamesTheSettingThatFails(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken.Close() }()
	log := new(testlog.Log)
	_, err = Listen(t.Context(), log.Logger(), Port{Addr: "127.0.0.1:0"}, InternalPort(config.HostPort(taken.Addr().String()), nil))
	if err == nil || !strings.HasPrefix(err.Error(), "internal.listen: ") || log.Count("listening") > 0 {
		t.Errorf("Listen = %v, and logs %q", err, log)
	}
}
