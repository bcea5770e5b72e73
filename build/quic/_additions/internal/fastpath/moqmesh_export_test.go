package fastpath

// The tests of this package choose their ways themselves.
func init() { override = "" }

// SetRandom turns hand-overs at random on or off.
func SetRandom(on bool) { random.Store(on) }
