package sequence

const (
	// sparseSteps is how many holes in a row may stay empty, until we doubt that the publisher counts up by one.
	sparseSteps = 3
	// A publisher is known to count up by one once minAdjacent groups, and one in adjacentShare of all, have had a
	// number next to one that had come. Holes say nothing after that: an overloaded relay skips groups all the time.
	minAdjacent, adjacentShare = 3, 4
)

// numbering learns whether a publisher uses every group number.
type numbering struct {
	seen, adjacent int  // groups
	dense          bool // the publisher is known to count up by one
	empty          int  // holes that have stayed empty since the last adjacent group
}

// saw notes a group, and reports whether it has proved the publisher dense.
func (n *numbering) saw(adjacent bool) (proved bool) {
	n.seen++
	if adjacent {
		n.adjacent++
		n.empty = 0
	}
	proved = !n.dense && n.adjacent >= minAdjacent && n.adjacent*adjacentShare >= n.seen
	n.dense = n.dense || proved
	return proved
}

// sparse reports whether skipped numbers are unlikely to be groups.
func (n *numbering) sparse() bool { return !n.dense && n.empty >= sparseSteps }
