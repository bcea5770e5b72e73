package replay

import (
	"encoding/binary"
	"errors"
	"sort"
	"strings"
)

// A replay can lack any group, and its numbers can be far apart. So each recorded track has a second one, whose group N is a
// [Listing] of the numbers around N. Being an ordinary FETCH, it passes through any relay.

const (
	listingSuffix = ".recorded-groups"
	// LastGroup is the highest number that a group can have.
	LastGroup = 1<<62 - 1
	// maxStretches bounds a listing that is decoded.
	maxStretches = 4096
)

// ListingTrack is the name of the track with the listings of another.
func ListingTrack(track string) string { return track + listingSuffix }

// ListedTrack undoes ListingTrack. ok is false for any other name.
func ListedTrack(name string) (track string, ok bool) { return strings.CutSuffix(name, listingSuffix) }

// Presence says whether a replay has a group.
type Presence uint8

const (
	// Recorded groups can be fetched.
	Recorded Presence = iota
	// Missing groups were lost, deleted or never on the air, if they existed.
	Missing
	// Unused numbers are no loss.
	Unused
)

// Stretch is consecutive numbers that have the same presence.
type Stretch struct {
	First, Last uint64 // both included
	Presence    Presence
}

// Listing is stretches in ascending order, each of which begins directly after the one before.
type Listing []Stretch

// NewListing lists the numbers from first to last. recorded is sorted, and lies within them. between judges a hole between
// two recorded groups; those at the ends are missing.
func NewListing(first, last uint64, recorded []uint64, between func(first, last uint64) Presence) (l Listing) {
	next := first
	for i, n := range recorded {
		switch {
		case i > 0 && n == next:
			l[len(l)-1].Last, next = n, n+1
			continue
		case i > 0:
			l = append(l, Stretch{next, n - 1, between(next, n-1)})
		case n > next:
			l = append(l, Stretch{next, n - 1, Missing})
		}
		l, next = append(l, Stretch{n, n, Recorded}), n+1
	}
	if next <= last {
		l = append(l, Stretch{next, last, Missing})
	}
	return l
}

// Find returns the stretch that has a number. ok is false if the listing does not cover it.
func (l Listing) Find(group uint64) (_ Stretch, ok bool) {
	i := sort.Search(len(l), func(i int) bool { return l[i].Last >= group })
	if i == len(l) || l[i].First > group {
		return Stretch{}, false
	}
	return l[i], true
}

// Append appends the first number, and for each stretch its presence and its length less one, all as unsigned LEB128.
func (l Listing) Append(b []byte) []byte {
	for i, s := range l {
		if i == 0 {
			b = binary.AppendUvarint(b, s.First)
		}
		b = binary.AppendUvarint(append(b, byte(s.Presence)), s.Last-s.First)
	}
	return b
}

var errListing = errors.New("invalid listing of groups")

// DecodeListing undoes Append.
func DecodeListing(b []byte) (l Listing, err error) {
	next, n := binary.Uvarint(b)
	if n <= 0 {
		return nil, errListing
	}
	for b = b[n:]; len(b) > 0; b = b[1+n:] {
		var more uint64
		more, n = binary.Uvarint(b[1:])
		if n <= 0 || Presence(b[0]) > Unused || next > LastGroup || more > LastGroup-next || len(l) == maxStretches {
			return nil, errListing
		}
		l = append(l, Stretch{next, next + more, Presence(b[0])})
		next += more + 1
	}
	return l, nil
}
