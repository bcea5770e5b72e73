// Package notify reports the state of a program to systemd (sd_notify).
package notify

import (
	"net"
	"os"
)

// The states.
const (
	Ready    = "READY=1"
	Stopping = "STOPPING=1"
)

// Tell sends a state to systemd, if the program runs under it.
func Tell(state string) {
	addr := os.Getenv("NOTIFY_SOCKET")
	if addr == "" {
		return
	}
	c, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: addr, Net: "unixgram"})
	if err != nil {
		return // systemd has its own timeout
	}
	defer c.Close()
	c.Write([]byte(state))
}
