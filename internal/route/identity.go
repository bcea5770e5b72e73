package route

// Identity names one continuous broadcast among those that a path has over time, for viewers on moq-lite-07. One who changes
// relays continues if it stays the same. It has no part in routing. Values are shared, and never change.
type Identity struct {
	Text   string
	Minted bool   // the publisher has stated none, so one of our processes has made it up
	Epoch  uint64 // how often the publisher has restarted under this identity
}

// Equal reports whether both say the same. Either can be nil.
func (id *Identity) Equal(o *Identity) bool { return id == o || id != nil && o != nil && *id == *o }
