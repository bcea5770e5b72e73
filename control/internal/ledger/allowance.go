package ledger

// Allowance is the usage that a relay may still add. Only the [Store] of one [Writer] may use it.
type Allowance struct {
	Node                    string // the id of the relay
	Sessions, Millis, Bytes int64  // what is left; Bytes is for both directions together
}

// Take subtracts what a report adds to a checkpoint, unless that is more than is left. A nil Allowance has no limit.
func (a *Allowance) Take(checkpoint Reading, isNew bool, s Session) (fits bool) {
	if a == nil {
		return true
	}
	most := checkpoint
	for _, r := range s.Readings {
		most.Millis, most.Sent, most.Received = max(most.Millis, r.Millis), max(most.Sent, r.Sent), max(most.Received, r.Received)
	}
	left := *a
	left.Millis -= most.Millis - checkpoint.Millis
	left.Bytes -= most.Sent - checkpoint.Sent + most.Received - checkpoint.Received
	if isNew {
		left.Sessions--
	}
	if min(left.Sessions, left.Millis, left.Bytes) < 0 {
		return false
	}
	*a = left
	return true
}
