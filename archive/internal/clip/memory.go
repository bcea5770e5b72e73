package clip

import (
	"github.com/moqmesh/moqmesh/internal/share/quota"
)

// About how many bytes a cut takes for each sample, with the copies of its tables, and for each group, block and stored range.
const sampleCost, groupCost, blockCost, rangeCost = 64, 128, 160, 256

// Buffers is the memory into which all clips read their media.
type Buffers struct {
	// reads is for cuts, which wait for it. spare only saves requests: it holds short clips, and what downloads read ahead.
	reads, spare *quota.Semaphore
}

// NewBuffers returns buffers of so many bytes in all.
func NewBuffers(bytes int64) *Buffers {
	const maxReading, maxSpare = 16, 1024
	return &Buffers{quota.NewSemaphore(bytes/2, maxReading), quota.NewSemaphore(bytes/2, maxSpare)}
}

// Used returns the bytes that are in use.
func (b *Buffers) Used() int64 { return b.reads.Used() + b.spare.Used() }

// batchSize is how much a cut reads at a time.
func (b *Buffers) batchSize() int64 { return min(b.reads.Limit()/2, 32<<20) }

// Reserve is told how many bytes a cut is about to hold beside its buffers. Its error ends the cut.
type Reserve func(total int64) error

// budget counts what a cut holds.
type budget struct {
	reserve        Reserve
	used, reserved int64
}

// add counts more bytes, or fewer. It reserves them in steps.
func (b *budget) add(bytes int) error {
	const step = 64 << 10
	if b.used += int64(bytes); b.used <= b.reserved {
		return nil
	}
	b.reserved = b.used + step
	return b.reserve(b.reserved)
}
