// Package ports chooses addresses for programs that are started later.
package ports

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
)

// No system gives these ports to a socket that asks for any: one that was free when it was chosen still is when a program
// listens there.
const (
	firstPort = 20_000
	portsEnd  = 32_000
)

var (
	start = rand.IntN(portsEnd - firstPort) // so that processes rarely meet
	tried atomic.Uint32
)

// nextPort goes through the range in order, so that two callers do not get the same port.
func nextPort() int {
	return firstPort + (start+int(tried.Add(1)%(portsEnd-firstPort)))%(portsEnd-firstPort)
}

// finishPidfdCheck has package os test the kernel's pidfd support now. It does that once, when a process is first started
// or looked up, by a fork that does not take syscall.ForkLock (os/pidfd_linux.go, checkPidfd).
var finishPidfdCheck = sync.OnceFunc(func() {
	if self, err := os.FindProcess(os.Getpid()); err == nil {
		_ = self.Release() // it only closes a descriptor
	}
})

// Free finds n ports of this machine's address host that are free for UDP and TCP.
func Free(host string, n int) ([]string, error) { return FreeAmong(host, n, nextPort) }

// FreeAmong is like [Free], and tries the ports that next returns.
func FreeAmong(host string, n int, next func() int) (addrs []string, err error) {
	// A child process holds copies of our sockets between fork and exec, so they would outlive Close. Elsewhere
	// package net takes this lock itself.
	if runtime.GOOS == "linux" {
		finishPidfdCheck()
		syscall.ForkLock.RLock()
		defer syscall.ForkLock.RUnlock()
	}
	for range n + 100 {
		if len(addrs) == n {
			break
		}
		var ln net.Listener
		addr := net.JoinHostPort(host, strconv.Itoa(next()))
		if ln, err = net.Listen("tcp", addr); err != nil {
			continue
		}
		defer ln.Close() // only when all are found, so that they differ
		var udp net.PacketConn
		if udp, err = net.ListenPacket("udp", addr); err != nil {
			continue
		}
		udp.Close()
		addrs = append(addrs, addr)
	}
	if len(addrs) < n {
		return nil, fmt.Errorf("find free ports: %w", err)
	}
	return addrs, nil
}
