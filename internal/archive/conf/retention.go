package conf

import (
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
)

// Retention says how much is kept.
type Retention struct {
	Age          time.Duration `key:"age" help:"delete what is older; 0 = no limit"`
	Bytes        config.Bytes  `key:"bytes" help:"delete the oldest when all recordings together are larger; 0 = no limit"`
	MinFree      config.Amount `key:"min_free" help:"delete the oldest when the disk has less free; without effect with s3.url"`
	AccountAge   time.Duration `key:"account_age" help:"like age, for accounts without a limit of their own; an account is the first segment of names"`
	AccountBytes config.Bytes  `key:"account_bytes" help:"like bytes, for each account without a limit of its own"`
}

var defaultRetention = Retention{MinFree: config.Amount{Percent: 5}}

func (r Retention) validate() (found config.Problems) {
	for key, age := range map[string]time.Duration{"retention.age": r.Age, "retention.account_age": r.AccountAge} {
		if age != 0 && age < time.Minute {
			found = append(found, config.Problem{Key: key, Text: "want at least 1m, or 0 for no limit"})
		}
	}
	if r.MinFree.Percent > 90 {
		found = append(found, config.Problem{Key: "retention.min_free", Text: "want at most 90%"})
	}
	return found
}
