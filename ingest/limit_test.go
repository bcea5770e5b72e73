package ingest

import (
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/throttle"
)

// TestConnLimit: connections beyond the bound are refused at once, which is logged once a minute, and there is room again when one
// has ended.
func TestConnLimit(t *testing.T) {
	log := new(testlog.Log)
	s := &Server{log: log.Logger(), conns: make(chan struct{}, 1), refused: throttle.Lines{Every: time.Minute}}
	var conns sync.WaitGroup
	leave := make(chan error)
	serve := func() bool {
		return s.serve(&conns, "rtmp", &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1), Port: 1}, func() error { return <-leave })
	}
	if !serve() || serve() || serve() {
		t.Error("want the first connection taken and the others refused")
	}
	if n := log.Count(errConnLimit.Error()); n != 1 {
		t.Errorf("%d lines about two refusals, want 1:\n%s", n, log)
	}
	leave <- errors.New("gone")
	conns.Wait()
	if !serve() {
		t.Error("no room after the first has left")
	}
	leave <- nil
	conns.Wait()
}
