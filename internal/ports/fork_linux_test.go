package ports

import (
	"context"
	"net"
	"os/exec"
	"sync"
	"testing"
)

// TestFreeWhileProgramsStart: a program that starts meanwhile does not inherit the sockets that try the ports.
func TestFreeWhileProgramsStart(t *testing.T) {
	ctx, stop := context.WithCancel(t.Context())
	var starters sync.WaitGroup
	defer starters.Wait()
	defer stop()
	for range 2 {
		starters.Go(func() {
			for ctx.Err() == nil {
				exec.Command("true").Run()
			}
		})
	}
	for range 300 {
		addrs, err := Free("127.0.0.77", 1) // no other test listens there
		if err != nil {
			t.Fatal(err)
		}
		ln, err := net.Listen("tcp", addrs[0])
		if err != nil {
			t.Fatal(err)
		}
		ln.Close()
	}
}
