package route

// Cause is why a name has left its source.
type Cause uint8

// Causes of a switch.
const (
	CauseBetter     Cause = iota // another route is cheaper, or preferred for another reason
	CauseLost                    // the connection has ended, or the route was withdrawn
	CauseLeaving                 // the peer sent GOAWAY
	CauseDown                    // a link on the route does not answer
	CauseSuspect                 // a link on the route is suspect
	CauseSlow                    // frames arrived more slowly than they play
	CauseFull                    // the broadcast does not fit into a link on the route
	CauseUnanswered              // the peer did not answer requests
	CauseLoop                    // the peer has begun to pull from us
	CausePublisher               // the route has ended, and one to another publisher has followed
	// Causes is the number of causes.
	Causes
)

// String is the word shown to operators.
func (c Cause) String() string {
	return [Causes]string{
		CauseBetter: "better", CauseLost: "lost", CauseLeaving: "leaving", CauseDown: "down", CauseSuspect: "suspect",
		CauseSlow: "slow", CauseFull: "full", CauseUnanswered: "unanswered", CauseLoop: "loop", CausePublisher: "publisher",
	}[c]
}

// Cause returns why a name has left its previous source.
func (t *Table) Cause(name string) Cause {
	if e := t.names[name]; e != nil {
		return e.cause
	}
	return CauseLost
}

// causeToLeave returns what speaks against a peer's route.
func (e *entry) causeToLeave(p Peer) Cause {
	r := e.from(p)
	switch {
	case r == nil || r.link.gone || !e.usable(r):
		return CauseLost
	case r.trouble() == troubleDown:
		return CauseDown
	case e.avoided(r, unanswered):
		return CauseUnanswered
	case r.leaving():
		return CauseLeaving
	case r.trouble() == troubleSuspect:
		return CauseSuspect
	case r.trouble() == troubleFull:
		return CauseFull
	case e.avoided(r, tooSlow):
		return CauseSlow
	case r.presence == downstream:
		return CauseLoop
	}
	return CauseBetter
}
