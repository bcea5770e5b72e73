package conf

import (
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/archive/internal/chunk"
	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/config"
)

// Retention says how much is kept.
type Retention struct {
	Age          time.Duration `key:"age" help:"delete what is older; 0 = no limit"`
	Bytes        config.Bytes  `key:"bytes" help:"delete the oldest when all recordings together are larger; 0 = no limit"`
	MinFree      config.Amount `key:"min_free" help:"stop recording while the disk has less free"`
	RingBuffer   bool          `key:"ring_buffer" help:"keep min_free by deleting the oldest recordings of the largest accounts, if that can free enough; with s3.url it cannot"`
	AccountAge   time.Duration `key:"account_age" help:"like age, for accounts without a limit of their own; an account is the first segment of names"`
	AccountBytes config.Bytes  `key:"account_bytes" help:"like bytes, for each account without a limit of its own"`
	Hold         time.Duration `key:"hold" help:"running time for which a stricter limit, a jump of the clock or a downtime only hides earlier recordings; 0 = delete at once"`
}

var defaultRetention = Retention{MinFree: config.Amount{Percent: 5}, Hold: 24 * time.Hour}

// maxReserve is the most of a disk that min_free may take, in per cent.
const maxReserve = 90

// Plausible returns c with defaults in place of the limits that would leave next to nothing, and names those. disk is the size of
// the folder's file system; 0 = unknown.
func (c Config) Plausible(disk int64) (_ Config, absurd config.Problems) {
	r := &c.Retention
	atLeastAChunk := func(key string, limit *config.Bytes) {
		if *limit != 0 && *limit < chunk.SealSize {
			text := fmt.Sprintf(`%d bytes is less than one chunk: want at least %v, with a unit as in "500GB", or 0 for no limit`, int64(*limit), config.Bytes(chunk.SealSize))
			absurd, *limit = append(absurd, config.Problem{Key: key, Text: text}), 0
		}
	}
	atLeastAChunk("retention.bytes", &r.Bytes)
	atLeastAChunk("retention.account_bytes", &r.AccountBytes)
	atLeastAMinute := func(key string, limit *time.Duration) {
		if *limit != 0 && *limit < time.Minute {
			absurd, *limit = append(absurd, config.Problem{Key: key, Text: "want at least 1m, or 0 for no limit"}), 0
		}
	}
	atLeastAMinute("retention.age", &r.Age)
	atLeastAMinute("retention.account_age", &r.AccountAge)
	if r.MinFree.Percent > maxReserve {
		absurd, r.MinFree = append(absurd, config.Problem{Key: "retention.min_free", Text: fmt.Sprintf("want at most %d%%", maxReserve)}), defaultRetention.MinFree
	}
	if disk > 0 && int64(r.MinFree.Bytes) > disk/100*maxReserve {
		text := fmt.Sprintf("want at most %d%% of the disk, which has %.1f GB", maxReserve, float64(disk)/1e9)
		absurd, r.MinFree = append(absurd, config.Problem{Key: "retention.min_free", Text: text}), defaultRetention.MinFree
	}
	return c, absurd
}

// CheckLimits reports the limits that a start on this machine would not apply.
func (c Config) CheckLimits() config.Problems {
	_, absurd := c.Plausible(store.DiskSize(c.Folder))
	return absurd
}
