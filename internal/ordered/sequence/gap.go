package sequence

// Gap is groups that were given up, or the rest of one.
type Gap struct {
	First, Last uint64 // both included
	Frame       int    // the first frame that First lacks
	Reason      Reason
	Doubtful    bool  // the publisher has not shown that it counts up by one, so these groups may never have existed
	Declared    bool  // the reason is Unused, and the publisher has said so
	Err         error // why the group was reset, or its fetch failed; nil = neither happened
}

// Reason is why there is a gap.
type Reason uint8

const (
	// Missing groups have not arrived by the deadline.
	Missing Reason = iota
	// Reset means that the group broke off, and was not sent again in time.
	Reset
	// Expired groups are older than the maximum age, or were evicted from the cache.
	Expired
	// Slow means that the group, or its reader, has held up later groups for too long.
	Slow
	// Overflow means that too much was waiting.
	Overflow
	// Unused numbers are no loss, as far as anybody can tell: the publisher does not count up by one.
	Unused
)

func (r Reason) String() string {
	return [...]string{"missing", "reset", "expired", "slow", "overflow", "unused"}[r]
}
