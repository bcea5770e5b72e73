package rewind

// probes is how many groups a search asks for at once. Each that exists costs the source a read.
const probes = 4

// search returns the first position from from to end at which a group exists, or end+1. It doubles its distance until it finds
// one, and then narrows the range. So it can miss groups that lie between two holes, if they are fewer than the first hole
// is long. probe returns the index of the first of some positions that has a group, or their number.
func search(from, end uint64, probe func(positions []uint64) (int, error)) (uint64, error) {
	low, high := from, end+1 // nothing was found below low; high has a group, or is beyond the end
	distance := uint64(maxScan)
	for bounded := false; low < high; {
		var positions []uint64
		for at := low; len(positions) < probes && at < high; at++ {
			stride := (high - at) / uint64(probes+1-len(positions))
			if !bounded {
				stride = min(distance, (high-at)/2)
				distance = 2 * min(distance, 1<<62)
			}
			at += stride
			positions = append(positions, at)
		}
		i, err := probe(positions)
		if err != nil {
			return 0, err
		}
		if i > 0 {
			low = positions[i-1] + 1
		}
		if i < len(positions) {
			high, bounded = positions[i], true
		}
	}
	return high, nil
}
