package treelist

// New returns the list with some branches, or nil if there are none. relays has those that they may name; a branch that names
// another is left out, since that relay has left the fleet.
func New(branches []Branch, relays map[string]TreeRelay) *List {
	l := &List{Relays: make(map[string]TreeRelay)}
	for _, b := range branches {
		source, hasSource := relays[b.Source]
		if parent, hasParent := relays[b.Parent]; hasSource && hasParent {
			l.Relays[b.Source], l.Relays[b.Parent] = source, parent
			l.Branches = append(l.Branches, b)
		}
	}
	if l.Branches == nil {
		return nil
	}
	return l
}
