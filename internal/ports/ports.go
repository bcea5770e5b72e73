// Package ports chooses addresses for programs that are started later.
package ports

import (
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
)

// No system gives these ports to a socket that asks for any: one that was free when it was chosen still is when a program
// listens there.
const (
	firstPort = 20_000
	portsEnd  = 32_000
)

// Free finds n ports of this machine's address host that are free for UDP and TCP.
func Free(host string, n int) (addrs []string, err error) {
	for range n + 100 {
		if len(addrs) == n {
			break
		}
		var ln net.Listener
		addr := net.JoinHostPort(host, strconv.Itoa(firstPort+rand.IntN(portsEnd-firstPort)))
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
