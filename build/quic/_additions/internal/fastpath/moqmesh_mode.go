package fastpath

import (
	"math/rand/v2"
	"os"
	"sync/atomic"
)

// The variable QUIC_GO_FAST_PATH overrides what programs ask for, so that any test can run in each way. Its values are "on",
// "off" and "random", which is "on" with hand-overs at random.
var override = os.Getenv("QUIC_GO_FAST_PATH")

var random atomic.Bool

func init() { random.Store(override == "random") }

// Wanted reports whether a connection uses the fast path, given whether its program has asked for it.
func Wanted(asked bool) bool {
	return override != "off" && (asked || override == "on" || override == "random")
}

// forcedOneIn lets a connection do a few things on the fast path between two forced hand-overs.
const forcedOneIn = 6

// Force reports whether the caller has to leave its work to quic-go for no reason.
func Force() bool { return random.Load() && rand.IntN(forcedOneIn) == 0 }
