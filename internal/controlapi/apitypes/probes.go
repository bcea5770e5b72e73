package apitypes

import "strings"

// Limits of the round trips that agents measure for the API.
const (
	MaxProbes      = 8      // URLs in one reply to a heartbeat
	MaxRoundTrips  = 64     // results in one heartbeat
	MaxRoundTripMS = 60_000 // one result, in milliseconds
)

// The URLs with which the control API asks an agent whether one port answers begin with these. HOST:PORT follows.
const (
	UDPProbe = "udp://"
	TCPProbe = "tcp://"
)

// IsPortProbe reports whether a URL asks that.
func IsPortProbe(url string) bool {
	return strings.HasPrefix(url, UDPProbe) || strings.HasPrefix(url, TCPProbe)
}
