package fleet

import "time"

// numbers holds the newest alert of each subject, for sequence numbers. The store limits the number of accounts among
// them.
type numbers map[string]Alert

// next numbers a new alert. After a restore, numbers continue from its time in seconds, which is above all numbers in
// use before it.
func (n numbers) next(a *Alert, restored time.Time) {
	if last, ok := n[a.Subject()]; ok {
		a.Seq = last.Seq + 1
	}
	if !restored.IsZero() {
		a.Seq = max(a.Seq, uint64(restored.Unix()))
	}
	n[a.Subject()] = *a
}

// MarkDelivered records alerts sent by other instances of the API, in any order. This instance continues their numbers and does
// not repeat them.
func (s *State) MarkDelivered(now time.Time, alerts []Alert) {
	newest := make(numbers)
	for _, a := range alerts {
		if a.ofShortage() || a.OfReported() { // they are numbered elsewhere
			continue
		}
		if last, ok := newest[a.Subject()]; !ok || a.after(last) {
			newest[a.Subject()] = a
		}
	}
	for subject, a := range newest {
		last, known := s.numbers[subject]
		switch {
		case known && a.Same(last):
			// An instance that saw more events than others returns to their numbers once it is quiet.
			if a.Seq > last.Seq || now.Sub(last.At) > Quiet {
				s.numbers[subject] = a
			}
		case known && !a.after(last):
		case now.Sub(a.At) >= s.file.DownAfter: // until then this instance may notice the event as well
			s.numbers[subject] = a
			if b := s.damperOf(a); b != nil {
				b.discard()
				b.recall(a)
			}
		}
	}
}
