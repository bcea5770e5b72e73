package moqlite

import (
	"slices"
	"sort"

	"github.com/moqmesh/moqmesh/moq"
)

// spans is a set of group numbers: ascending ranges with a gap between each two. On moq-lite-07 both ends of a subscription keep
// one, since every number in its ranges has to be accounted for.
type spans []moq.GroupRange

// search returns the position of the first range that ends at or above a number.
func (s spans) search(number uint64) int {
	return sort.Search(len(s), func(i int) bool { return s[i].Last >= number })
}

// at returns the range that has a number.
func (s spans) at(number uint64) (r moq.GroupRange, ok bool) {
	if i := s.search(number); i < len(s) && s[i].First <= number {
		return s[i], true
	}
	return r, false
}

// add adds the numbers from first to last.
func (s *spans) add(first, last uint64) {
	from := s.search(max(first, 1) - 1)
	to := from
	for ; to < len(*s) && (*s)[to].First <= last+1; to++ {
		first, last = min(first, (*s)[to].First), max(last, (*s)[to].Last)
	}
	*s = slices.Replace(*s, from, to, moq.GroupRange{First: first, Last: last})
}

// gaps returns the numbers from first to last that are not in the set.
func (s spans) gaps(first, last uint64) (gaps []moq.GroupRange) {
	for _, r := range s[s.search(first):] {
		if r.First > last {
			break
		}
		if first < r.First {
			gaps = append(gaps, moq.GroupRange{First: first, Last: r.First - 1})
		}
		first = r.Last + 1
	}
	if first <= last {
		gaps = append(gaps, moq.GroupRange{First: first, Last: last})
	}
	return gaps
}

// maxGaps is how many gaps a subscription keeps open for groups that come late.
const maxGaps = 256

// surplusGap returns the lowest gap if there are more than maxGaps.
func (s spans) surplusGap() (r moq.GroupRange, ok bool) {
	if len(s) <= maxGaps+1 {
		return r, false
	}
	return moq.GroupRange{First: s[0].Last + 1, Last: s[1].First - 1}, true
}
