package treeplan

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"time"
)

const (
	// MaxRegions limits the regions of a network.
	MaxRegions = 250
	// NoBudget lets a region get a stream any time later than over its direct link.
	NoBudget time.Duration = -1
)

// Network is the regions whose origins work and follow plans, and the links that they could have.
type Network struct {
	Regions []Region // at most MaxRegions
	Links   [][]Link // by the indexes of sender and receiver
	// Budget is how much later than over its direct link with the source a region may get a stream, or NoBudget.
	Budget time.Duration
	Home   string // the region through which streams travel without a plan
}

// Region is a node of a network.
type Region struct {
	ID     string
	Source bool // publishers are sent there, so it needs a default tree even while it has no stream
	Leaf   bool // it passes on only what is published there
	Joined bool // only other joined regions may dial it
}

// Link is one direction between two regions.
type Link struct {
	Price float64 // of a gigabyte
	// RoundTrip is the latest figure; 0 = unknown. Under a budget, only direct links are used without one.
	RoundTrip time.Duration
	Stated    bool    // RoundTrip is no measurement, and is used as it is
	Mbps      float64 // its capacity; 0 = not stated
	Down      bool    // it is dialled and has no session
}

// Stream is a broadcast, with all below its path.
type Stream struct {
	Path     string
	Source   string   // id of the region in which it is published
	Mbps     float64  // above 0
	Audience []string // ids of the regions in which it is watched; those that the network lacks are ignored
}

// NewNetwork returns a network whose links are free and unmeasured.
func NewNetwork(regions []Region, home string, budget time.Duration) Network {
	links := make([][]Link, len(regions))
	for i := range links {
		links[i] = make([]Link, len(regions))
	}
	return Network{Regions: regions, Links: links, Budget: budget, Home: home}
}

func (n Network) clone() Network {
	n.Regions, n.Links = slices.Clone(n.Regions), slices.Clone(n.Links)
	for i, row := range n.Links {
		n.Links[i] = slices.Clone(row)
	}
	return n
}

func (n Network) ids() []string {
	ids := make([]string, len(n.Regions))
	for i, r := range n.Regions {
		ids[i] = r.ID
	}
	return ids
}

func indexOf(ids []string) map[string]int {
	index := make(map[string]int, len(ids))
	for i, id := range ids {
		index[id] = i
	}
	return index
}

// terms returns a hash of everything that operators and failures decide, which is all but the round trips that are measured.
func (n Network) terms() string {
	b := fmt.Appendln(nil, n.Regions, n.Budget)
	for _, row := range n.Links {
		for _, l := range row {
			b = binary.BigEndian.AppendUint64(b, math.Float64bits(l.Price))
			b = binary.BigEndian.AppendUint64(b, math.Float64bits(l.Mbps))
			if l.Stated {
				b = binary.BigEndian.AppendUint64(b, uint64(l.RoundTrip))
			}
			if l.Down {
				b = append(b, '!')
			}
		}
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:16])
}

func (n Network) roundTrips() [][]time.Duration {
	all := make([][]time.Duration, len(n.Links))
	for from, row := range n.Links {
		all[from] = make([]time.Duration, len(row))
		for to, l := range row {
			all[from][to] = l.RoundTrip
		}
	}
	return all
}
