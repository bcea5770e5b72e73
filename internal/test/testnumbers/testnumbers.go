// Package testnumbers numbers the groups that a test publishes: in a row, by their time, or with random holes. A test counts its
// groups from 0, and must get the same results with each [Numbering].
package testnumbers

import (
	"fmt"
	"math/rand/v2"
	"sort"
)

// Numbering gives each index up to 2^20 a number below 2^61, in ascending order and from 0. The zero value counts one by one.
type Numbering struct {
	step   uint64 // between two numbers that are timestamps
	random bool
	seed   uint64
}

// Random numbers come in blocks of blockSize groups, which begin 2^blockBits apart.
const blockSize, blockBits, maxIndex = 4, 36, 1 << 20

// firstHole is wide enough for a relay to expect its declaration, as it then does for all.
const firstHole = 1 << 17

// Of returns the numbering for a generator's seed. Any three seeds in a row have all kinds, and 0 has the random one.
func Of[N int | int64 | uint64](seed N) Numbering {
	return [...]Numbering{Random(uint64(seed)), ByTime(), {}}[uint64(seed)%3]
}

// SparseOf is Of without consecutive numbers.
func SparseOf[N int | int64 | uint64](seed N) Numbering { return Of(seed/2*3 + seed%2) }

// ByTime numbers groups as if by their timestamps in microseconds, with five packets of AAC in each.
func ByTime() Numbering { return Numbering{step: 106_667} }

// Random numbers groups in short runs, between holes of any size. One of the first holes has more than 2^60 numbers.
func Random(seed uint64) Numbering { return Numbering{random: true, seed: seed} }

// Sparse reports whether there are unused numbers.
func (n Numbering) Sparse() bool { return n != Numbering{} }

func (n Numbering) String() string {
	switch {
	case n.random:
		return fmt.Sprint("random numbers ", n.seed)
	case n.Sparse():
		return "numbers by time"
	}
	return "numbers in a row"
}

// Number returns that of the group with an index.
func (n Numbering) Number(index uint64) uint64 {
	if !n.random {
		return index * max(n.step, 1)
	}
	block := index / blockSize
	number := block << blockBits
	if block > n.seed%4 {
		number += 1<<60 + n.seed*0x9e3779b97f4a7c15>>5
	}
	if block == 0 && index > 0 {
		number = firstHole
	}
	random := rand.New(rand.NewPCG(n.seed, block))
	for range index % blockSize {
		if number++; random.IntN(3) > 0 {
			number += random.Uint64N(1 << random.IntN(blockBits-2))
		}
	}
	return number
}

// Numbers returns those of the first groups.
func (n Numbering) Numbers(groups int) (numbers []uint64) {
	for i := range uint64(groups) {
		numbers = append(numbers, n.Number(i))
	}
	return numbers
}

// Index returns that of the first group from a number on. used is false if its number is a higher one.
func (n Numbering) Index(number uint64) (index uint64, used bool) {
	if !n.Sparse() {
		return number, true
	}
	index = uint64(sort.Search(maxIndex, func(i int) bool { return n.Number(uint64(i)) >= number }))
	return index, n.Number(index) == number
}

// Unused returns how many numbers lie between the group with an index and the one before.
func (n Numbering) Unused(index uint64) uint64 {
	if index == 0 {
		return 0
	}
	return n.Number(index) - n.Number(index-1) - 1
}

// Declare tells the writer of a track about those numbers, and returns the group's own.
func (n Numbering) Declare(w interface{ SkipGroups(first, last uint64) }, index uint64) uint64 {
	number := n.Number(index)
	if unused := n.Unused(index); unused > 0 {
		w.SkipGroups(number-unused, number-1)
	}
	return number
}
