package retention

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Verdict says what becomes of a track. Hide includes Delete.
type Verdict struct{ Hide, Delete Cut }

// Decide returns a verdict for each track. It deletes what both the current and the lasting limits remove, and what a ring buffer
// needs on a full disk. It hides all that the current limits remove. roomy says that the disk has its reserve after these deletions.
func Decide(t Terms, d Disk, tracks []Track) (_ []Verdict, roomy bool) {
	hidden, deleted := t.beyond(t.Current, t.Now, tracks), t.beyond(t.Lasting, t.Earliest, tracks)
	t.cutRecent(deleted)
	for i, c := range deleted {
		if c.Bytes > hidden[i].Bytes {
			c.set(hidden[i])
		}
	}
	if t.Current.RingBuffer {
		makeRoom(deleted, d, t.Reserve(d))
	}
	for i, c := range hidden {
		if c.Bytes < deleted[i].Bytes {
			c.set(deleted[i])
		}
	}
	makeRoom(hidden, d, t.Current.reclaimed())
	verdicts := make([]Verdict, len(tracks))
	for i := range verdicts {
		verdicts[i] = Verdict{hidden[i].Cut, deleted[i].Cut}
	}
	return verdicts, lacking(deleted, d, t.Reserve(d)) <= 0
}

// beyond cuts each track to the limits of age and size.
func (t Terms) beyond(p Policy, now int64, tracks []Track) []*cursor {
	all := make([]*cursor, len(tracks))
	for i := range tracks {
		c := &cursor{track: &tracks[i]}
		t.expire(c, Age, now, p.Age)
		t.expire(c, AccountAge, now, p.of(c.track.Account).Age)
		all[i] = c
	}
	for account, own := range byAccount(all) {
		shrinkTo(own, AccountBytes, p.of(account).Bytes)
	}
	shrinkTo(all, Bytes, p.Bytes)
	return all
}

func byAccount(all []*cursor) map[string][]*cursor {
	accounts := make(map[string][]*cursor)
	for _, c := range all {
		accounts[c.track.Account] = append(accounts[c.track.Account], c)
	}
	return accounts
}

// expire cuts what is older than age; 0 = nothing.
func (t Terms) expire(c *cursor, rule Rule, now int64, age time.Duration) {
	for age > 0 && !c.done() {
		limit := t.clockOf(c.page(), now) - age.Milliseconds()
		sum, count := c.rest()
		if sum.First < limit && limit <= sum.Last {
			sum, count = c.next()
		}
		if sum.Last >= limit {
			return
		}
		c.take(rule, sum, count)
	}
}

// clockOf converts now to the clock by which a page is dated.
func (t Terms) clockOf(p Page, now int64) int64 {
	switch {
	case p.Steady:
		return t.Now - p.Skew
	case p.NotAfter != 0:
		return now - min(p.Skew, p.NotAfter-p.Last)
	}
	return now - max(p.Skew, 0) // never older: the clock may have been wrong when its process ended
}

// shrinkTo cuts the oldest chunks until the tracks have at most limit bytes; 0 = no limit.
func shrinkTo(tracks []*cursor, rule Rule, limit int64) {
	if limit <= 0 {
		return
	}
	excess := -limit
	for _, c := range tracks {
		excess += c.track.Bytes - c.Bytes + c.track.Open
	}
	shrink(tracks, rule, excess)
}

// lacking returns how many bytes the disk would be short of a reserve without the cuts.
func lacking(all []*cursor, d Disk, reserve int64) int64 {
	if d.Size == 0 {
		return 0
	}
	needed := reserve - d.Free
	for _, c := range all {
		needed -= c.Bytes
	}
	return needed
}

// makeRoom cuts until the disk would have reserve bytes free. It levels the largest accounts, and spares those below that level.
// If all recordings together are too small for that, it cuts nothing.
func makeRoom(all []*cursor, d Disk, reserve int64) {
	needed, sizes := lacking(all, d, reserve), make(map[string]int64)
	var stored int64
	for _, c := range all {
		stored += c.track.Bytes - c.Bytes
		sizes[c.track.Account] += c.track.Bytes - c.Bytes
	}
	if needed <= 0 || needed > stored {
		return
	}
	largest := slices.SortedFunc(maps.Keys(sizes), func(a, b string) int { return cmp.Or(cmp.Compare(sizes[b], sizes[a]), cmp.Compare(a, b)) })
	var sum, level int64
	for i, account := range largest {
		sum += sizes[account]
		level = max(level, (sum-needed)/int64(i+1))
	}
	accounts := byAccount(all)
	for _, account := range largest {
		needed -= shrink(accounts[account], MinFree, min(sizes[account]-level, needed))
	}
}
