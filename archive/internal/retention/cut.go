package retention

import (
	"iter"
	"slices"
)

// Track is what is stored of a track, hidden or not.
type Track struct {
	Account string
	// Pages is the number of pages, and Bytes their size.
	Pages int
	Bytes int64
	// Page returns a page, counted from the oldest. It is called only for pages up to a limit.
	Page func(page int) Page
	Open int64 // bytes that are still being written: they count, but cannot be removed
	// Chunks returns those of a page; nil = its index is not available. It is called only for pages near a limit.
	Chunks func(page int) []Chunk
}

// Chunk is the least that can be removed: its size, and the dates of its first and last record.
type Chunk struct{ Bytes, First, Last int64 }

// Page is one or more consecutive chunks.
type Page struct {
	Chunk     // their sum
	Count int // their number
	// Boot numbers the process that wrote it. That orders pages even if the clock was wrong.
	Boot int
	// Skew corrects its dates for changes of the clock that this process has seen.
	Skew int64
	// NotAfter bounds its corrected dates, after Skew has turned out too large; 0 = it has not.
	NotAfter int64
	// Steady says that the process still runs, so that the age of the page is certain.
	Steady bool
}

// Cut is the oldest part of a track: whole pages, and the first chunks of the next.
type Cut struct {
	Pages, Chunks int
	Bytes         int64

	marks []mark
}

// mark says that a rule has taken the bytes from the mark before up to end.
type mark struct {
	rule Rule
	end  int64
}

// Rules yields the rules that have taken a range of the cut's bytes, and how many each has.
func (c Cut) Rules(from, to int64) iter.Seq2[Rule, int64] {
	return func(yield func(Rule, int64) bool) {
		done := from
		for _, m := range c.marks {
			end := min(m.end, to)
			if end > done && !yield(m.rule, end-done) {
				return
			}
			done = max(done, end)
		}
	}
}

// cursor extends the cut of a track.
type cursor struct {
	Cut
	track  *Track
	inPage int64 // bytes of Cut.Chunks
}

func (c *cursor) done() bool { return c.Pages == c.track.Pages }
func (c *cursor) page() Page { return c.track.Page(c.Pages) }

// set makes c a copy of another cursor.
func (c *cursor) set(o *cursor) {
	*c = *o
	c.marks = slices.Clone(o.marks)
}

// rest is what the cut lacks of the current page.
func (c *cursor) rest() (sum Chunk, count int) {
	p := c.page()
	return Chunk{p.Bytes - c.inPage, p.First, p.Last}, p.Count - c.Chunks
}

// next is the least by which the cut can grow: a chunk, or without an index the rest of the page.
func (c *cursor) next() (sum Chunk, count int) {
	if chunks := c.track.Chunks(c.Pages); chunks != nil {
		return chunks[c.Chunks], 1
	}
	return c.rest()
}

// take adds what rest or next has returned to the cut.
func (c *cursor) take(rule Rule, sum Chunk, count int) {
	c.Chunks, c.Bytes, c.inPage = c.Chunks+count, c.Bytes+sum.Bytes, c.inPage+sum.Bytes
	if c.Chunks == c.page().Count {
		c.Pages, c.Chunks, c.inPage = c.Pages+1, 0, 0
	}
	if n := len(c.marks); n > 0 && c.marks[n-1].rule == rule {
		c.marks = c.marks[:n-1]
	}
	c.marks = append(c.marks, mark{rule, c.Bytes})
}
