package topology

import (
	"cmp"
	"strconv"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/route"
	"github.com/moqmesh/moqmesh/internal/text"
)

// Via says in words where a route comes from.
func (c Candidate) Via() string {
	switch {
	case c.Source == FromHere:
		return "here"
	case c.Source == FromClient:
		return "from a publisher's session"
	case c.Peer != "":
		return "via " + c.Peer
	case c.HopID != "":
		return "via hop " + c.HopID
	}
	return "via an unknown relay"
}

// Chain is the hops in words, the oldest first.
func (c Candidate) Chain() string {
	words := make([]string, len(c.Hops))
	for i, h := range c.Hops {
		words[i] = cmp.Or(h.Node, h.ID)
	}
	return strings.Join(words, " → ")
}

// Receives is what the neighbour asks, warm and cold.
func (c Candidate) Receives() string {
	return costText(c.ReceivedWarm) + " / " + costText(c.ReceivedCold)
}

// Link is the price of the last leg and whose it is; "" where there is none.
func (c Candidate) Link() string {
	if c.PriceFrom == "" {
		return ""
	}
	return "+" + costText(min(c.Price+c.Surcharge, route.MaxCost)) + " " + c.PriceFrom
}

// Costs are the sums, warm and cold.
func (c Candidate) Costs() string { return costText(c.Warm) + " / " + costText(c.Cold) }

// surcharges are shown by name, the highest first.
var surcharges = []struct {
	cost uint64
	name string
}{{route.SurchargeDown, "down"}, {route.SurchargeSuspect, "suspect"}, {route.SurchargeFull, "full"}}

// costText is a cost as people read it.
func costText(c uint64) string {
	if c >= route.MaxCost {
		return "max"
	}
	for _, s := range surcharges {
		if c >= s.cost && c < 2*s.cost {
			return s.name + "+" + costText(c-s.cost)
		}
	}
	return strconv.FormatUint(c, 10)
}

// Printable is a name as a terminal may show it: quoted where it holds what would
// not print, since anybody chooses the names of broadcasts.
func Printable(name string) string { return text.Printable(name) }

// LossPercent is the loss with one decimal, "" where nothing was sent.
func (l Link) LossPercent() string {
	if l.Loss == nil {
		return ""
	}
	return strconv.FormatFloat(*l.Loss*100, 'f', 1, 64)
}

// Carries is what the path to the peer should carry, "" if that is unknown.
func (l Link) Carries() string {
	if l.SendRate == 0 {
		return ""
	}
	return strconv.FormatFloat(float64(l.SendRate)/1e6, 'f', 1, 64) + " Mbit/s"
}

// SinceText is when the link's state began, in UTC.
func (l Link) SinceText() string { return time.Unix(l.Since, 0).UTC().Format("2006-01-02 15:04:05") }

// Fault is why the link is down; "" where it is up, whatever was the matter before.
func (l Link) Fault() string {
	switch {
	case l.Up():
		return ""
	case l.Err == "":
		return "no session yet"
	}
	return l.Err
}

// size is a number of bytes as people read it.
func size(n uint64) string {
	if n < 1000 {
		return strconv.FormatUint(n, 10) + " B"
	}
	v, unit := float64(n)/1000, 0
	for v >= 999.95 && unit < 4 {
		v, unit = v/1000, unit+1
	}
	return strconv.FormatFloat(v, 'f', 1, 64) + " " + []string{"kB", "MB", "GB", "TB", "PB"}[unit]
}

// lasted is how long ago something began, in the one unit that fits.
func lasted(now time.Time, since int64) string {
	switch s := max(now.Unix()-since, 0); {
	case s < 120:
		return strconv.FormatInt(s, 10) + " s"
	case s < 120*60:
		return strconv.FormatInt(s/60, 10) + " min"
	case s < 48*3600:
		return strconv.FormatInt(s/3600, 10) + " h"
	default:
		return strconv.FormatInt(s/86400, 10) + " days"
	}
}
