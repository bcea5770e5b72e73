package websocket

import (
	"net/http"
	"slices"
	"strconv"
	"strings"

	wire "github.com/moqmesh/moqmesh/moq/wire/qmux"
)

// Negotiated is the result of the negotiation.
type Negotiated struct {
	// ALPN is the ALPN of the MoQ version, such as "moq-lite-05". Empty: the SETUP decides, as for
	// "moql".
	ALPN string
	// Framing is the token of the framing: "qmux-02", "qmux-01", "qmux-00" or "webtransport".
	Framing string
}

// bare are the framings that can be used without an ALPN, best first.
var bare = []wire.Version{wire.V02, wire.V01, wire.V00, wire.Legacy}

// acceptable returns the sub-protocols that a server accepts, best first. The MoQ version matters
// more than the framing, and qmux-02 is never used with an ALPN.
func acceptable(alpns []string) []string { return subprotocols(alpns, wire.V01, wire.V00) }

// offered returns the sub-protocols that a client offers, best first.
func offered(alpns []string) []string { return subprotocols(alpns, wire.V02, wire.V01, wire.V00) }

// subprotocols pairs each ALPN with those of the framings that it allows. The bare ones follow.
func subprotocols(alpns []string, framings ...wire.Version) (names []string) {
	for _, alpn := range alpns {
		for _, v := range framings {
			if v == wire.V01 || !onlyV01(alpn) {
				names = append(names, v.String()+"."+alpn)
			}
		}
	}
	for _, v := range bare {
		names = append(names, v.String())
	}
	return names
}

// onlyV01 reports whether a version requires qmux-01: moqt-18 and later.
func onlyV01(alpn string) bool {
	draft, ok := strings.CutPrefix(alpn, "moqt-")
	if !ok {
		return false
	}
	n, err := strconv.Atoi(draft)
	return err == nil && n >= 18
}

// pick returns the first of want that is among the offers.
func pick(want, offers []string) (name string, ok bool) {
	for _, name := range want {
		if slices.Contains(offers, name) {
			return name, true
		}
	}
	return "", false
}

// parse splits a sub-protocol. Without one it is the legacy framing, and the SETUP decides.
func parse(subprotocol string) (n Negotiated, v wire.Version, ok bool) {
	if subprotocol == "" {
		return Negotiated{Framing: wire.Legacy.String()}, wire.Legacy, true
	}
	n.Framing, n.ALPN, _ = strings.Cut(subprotocol, ".")
	v, ok = wire.ParseVersion(n.Framing)
	return n, v, ok
}

// requested returns the sub-protocols that a request names, in its order.
func requested(h http.Header) (names []string) {
	for _, line := range h.Values("Sec-WebSocket-Protocol") {
		for name := range strings.SplitSeq(line, ",") {
			if name = strings.TrimSpace(name); name != "" {
				names = append(names, name)
			}
		}
	}
	return names
}
