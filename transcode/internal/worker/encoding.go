package worker

import "slices"

// Encoding returns the paths of up to limit broadcasts that have an encoder, sorted.
func (w *Worker) Encoding(limit int) (paths []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for path, o := range w.offers {
		if o.encoders > 0 {
			paths = append(paths, path)
		}
	}
	slices.Sort(paths)
	return paths[:min(len(paths), limit)]
}
