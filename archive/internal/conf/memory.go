package conf

import "cmp"

// Memory is how an archive divides its memory, in bytes. Accounts share each part.
type Memory struct {
	Clips        int64
	Cache        int64 // groups that nobody is waiting for
	CacheCeiling int64 // all groups
	Reads        int64 // of the store, for replays
	Indexes      int64
	Tracks       int // how many are recorded at a time; each takes about 60 kB
}

// maxTracks leaves streams for fetches: each track takes one of the 10,000 that a session has.
const maxTracks = 9000

// minCeiling holds the recent groups of eight streams of 8 Mbit/s. In a small archive, clips get less to make room for it.
const minCeiling = 48 << 20

// MemoryWithin divides the budget of a process. The defaults leave a quarter for tracks and connections.
func (c Config) MemoryWithin(budget int64) Memory {
	cache := cmp.Or(int64(c.Cache), min(max(budget/8, minCache), 128<<20))
	clips := min(budget/5*2, budget/3*2-minCeiling, 1<<30)
	return Memory{
		Clips: cmp.Or(int64(c.Clips.Memory), max(clips, minClipMemory)),
		Cache: cache, CacheCeiling: max(budget/4, cache/4*5, minCeiling),
		Reads: min(budget/16, 64<<20), Indexes: min(budget/32, 256<<20), Tracks: int(min(budget/(256<<10), maxTracks)),
	}
}
