package conf

import (
	"cmp"

	"github.com/moqmesh/moqmesh/internal/config"
)

// Clips bounds what requests for clips can make the archive use.
type Clips struct {
	Memory config.Bytes `key:"memory" help:"memory for cutting, keeping and sending clips, which accounts share; 0 = two fifths of the machine's or control group's, at most 1GiB"`
}

const minClipMemory = 16 << 20

// MemoryWithin returns the bytes for clips in a process that has a budget.
func (c Clips) MemoryWithin(budget int64) int64 {
	return cmp.Or(int64(c.Memory), min(max(budget/5*2, minClipMemory), 1<<30))
}
