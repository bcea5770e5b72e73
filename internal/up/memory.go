package up

import (
	"fmt"
	"math"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/proc"
	"github.com/moqmesh/moqmesh/internal/up/plan"
)

const mib = 1 << 20

// frontPart is this process, which serves the public TCP port.
const frontPart = "front"

// MemorySettings are the memory budget, and the shares of it that the operator has fixed.
type MemorySettings struct {
	Total     config.Bytes `key:"total" flag:"memory" help:"memory for all programs together, such as 2GiB; default: the cgroup's limit, or most of the machine's memory"`
	Relay     config.Bytes `key:"relay" flag:"-" help:"the relay's share of it"`
	Ingest    config.Bytes `key:"ingest" flag:"-" help:"the ingest's share"`
	Archive   config.Bytes `key:"archive" flag:"-" help:"the archive's share"`
	HLS       config.Bytes `key:"hls" flag:"-" help:"the HLS server's share"`
	Transcode config.Bytes `key:"transcode" flag:"-" help:"the share of the transcoder and its ffmpeg processes"`
	Control   config.Bytes `key:"control" flag:"-" help:"the control API's share"`
	Meter     config.Bytes `key:"meter" flag:"-" help:"the agent's share"`
	Front     config.Bytes `key:"front" flag:"-" help:"the share of the proxy on the HTTPS port"`
}

// claim is what a part asks of the budget.
type claim struct {
	part   string
	least  int64 // bytes below which the part cannot work
	usual  int64 // bytes that the part gets on a server with 1 GiB
	weight int64 // the part's portion of what is left when all parts have their usual share
	fixed  config.Bytes
}

// claims returns the claims of all parts. The usual shares hold eight recorded streams of 8 Mbit/s with HLS viewers, whose live
// windows cannot be shortened. The ingest gets more than the relay, because an archive repairs gaps from the ingest's copy.
func (s MemorySettings) claims() []claim {
	return []claim{
		{plan.RelayPart, 48 * mib, 120 * mib, 20, s.Relay},
		{plan.IngestPart, 48 * mib, 176 * mib, 21, s.Ingest},
		{plan.ArchivePart, 96 * mib, 128 * mib, 14, s.Archive},
		{plan.HLSPart, 48 * mib, 352 * mib, 24, s.HLS},
		{plan.TranscodePart, 48 * mib, 96 * mib, 10, s.Transcode},
		{plan.ControlPart, 48 * mib, 64 * mib, 3, s.Control},
		{plan.MeterPart, 24 * mib, 24 * mib, 1, s.Meter},
		{frontPart, 32 * mib, 64 * mib, 7, s.Front},
	}
}

func (s MemorySettings) validate() (found config.Problems) {
	for _, c := range s.claims() {
		found.AddIf(c.fixed != 0 && int64(c.fixed) < c.least, "memory."+c.part, "want at least %v, or 0", config.Bytes(c.least))
	}
	return found
}

// budget is the memory of all parts, and how it is divided.
type budget struct {
	total  int64  // bytes
	source string // where the total comes from
	asked  int64  // memory.total in bytes, or 0
	shares []memoryShare
}

type memoryShare struct {
	part  string
	bytes int64
}

// total returns the memory for all parts together. Without a cgroup limit, a tenth of the machine's memory is left to the
// operating system, but no more than 1 GiB.
func (s MemorySettings) total(host proc.Memory) (bytes int64, source string) {
	available := int64(host.Total)
	switch {
	case s.Total != 0 && (available == 0 || int64(s.Total) <= available):
		return int64(s.Total), "memory.total"
	case host.Limited:
		return available, "the cgroup's limit"
	}
	return available - min(available/10, 1024*mib), "most of the machine's memory"
}

// divide divides the memory of a host among the parts that run. Fixed shares come first. The other parts get their least,
// then grow towards their usual shares at the same pace, and get the rest by weight. If neither the host's memory nor a total is
// known, only the fixed shares are returned.
func (s MemorySettings) divide(host proc.Memory, running []string) (budget, error) {
	b := budget{asked: int64(s.Total)}
	b.total, b.source = s.total(host)
	claims := slices.DeleteFunc(s.claims(), func(c claim) bool {
		return !slices.Contains(running, c.part) || b.total == 0 && c.fixed == 0
	})
	var needed, wanted, weights int64
	for _, c := range claims {
		if c.fixed != 0 {
			needed += int64(c.fixed)
		} else {
			needed += c.least
			wanted += c.usual - c.least
			weights += c.weight
		}
	}
	if b.total != 0 && needed > b.total {
		return b, fmt.Errorf("not enough memory: the programs need %d MiB, including the shares set in [memory], but the budget is %d MiB (%s)",
			needed/mib, b.total/mib, b.source)
	}
	growth := min(b.total-needed, wanted)
	rest := b.total - needed - growth
	for _, c := range claims {
		bytes := int64(c.fixed)
		if c.fixed == 0 {
			bytes = c.least + (c.usual-c.least)*growth/max(wanted, 1) + rest*c.weight/weights
		}
		b.shares = append(b.shares, memoryShare{c.part, bytes})
	}
	return b, nil
}

// of returns the bytes of a part; 0 = it has no share, and plans with all memory.
func (b budget) of(part string) int64 {
	for _, s := range b.shares {
		if s.part == part {
			return s.bytes
		}
	}
	return 0
}

// variable returns the entry of a part's environment that tells it its share.
func (b budget) variable(part string) string {
	return fmt.Sprintf("%s=%d", proc.ShareVariable, b.of(part))
}

func (b budget) String() string {
	if b.total == 0 {
		return "The memory of this machine is unknown, so the programs have no common budget. To give them one, set --memory."
	}
	var shares []string
	for _, s := range b.shares {
		shares = append(shares, fmt.Sprint(s.part, " ", s.bytes/mib))
	}
	text := fmt.Sprintf("Memory budget: %d MiB (%s). Shares in MiB: %s.", b.total/mib, b.source, strings.Join(shares, ", "))
	if b.asked > b.total {
		text += fmt.Sprintf(" memory.total asks for %d MiB, which is more than there is, and is ignored.", b.asked/mib)
	}
	return text
}

// divideMemory gives each part its share.
func (p *layout) divideMemory() (err error) {
	running := []string{frontPart}
	for part := range p.layers() {
		running = append(running, part)
	}
	host, _ := proc.ReadMemory() // only Linux tells it; the budget then says that it is unknown
	p.budget, err = p.Memory.divide(host, running)
	return err
}

// limitFront limits this process to the share of the front, which may be larger than the one before.
func (b budget) limitFront() error {
	if err := os.Setenv(proc.ShareVariable, strconv.FormatInt(b.of(frontPart), 10)); err != nil {
		return err
	}
	if os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(math.MaxInt64)
	}
	proc.LimitHeap()
	return nil
}
