package fleet

import (
	"testing"
	"time"
)

// TestStoreWatch: the operator is told once that the store takes no changes, and once that it does again, whatever
// it does in between.
func TestStoreWatch(t *testing.T) {
	began := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	var w, other StoreWatch
	seen := map[int]AlertType{}
	for s := range 600 {
		reason := ""
		switch {
		case s >= 5 && s < 12, s >= 60 && s < 200, s >= 300 && s < 400 && s%4 < 2: // a restart, a full disk, one that is nearly full
			reason = "the disk of the store is full"
		}
		a, due := w.Look(began.Add(time.Duration(s)*time.Second), reason)
		if !due {
			continue
		}
		seen[s] = a.Type
		if a.Reason != reason || int(a.Seq) != len(seen)-1 {
			t.Errorf("after %d s: %+v", s, a)
		}
		other.MarkDelivered([]Alert{{Type: RelayDown, At: a.At, Seq: 9}, a})
	}
	if len(seen) != 2 || seen[70] != StoreDown || seen[210] != StoreUp {
		t.Errorf("alerts by second: %v", seen)
	}
	var restored StoreWatch // from a backup that knows nothing of these alerts
	restored.Restored(began.Add(10 * time.Minute))
	restored.Look(began.Add(10*time.Minute), "x")
	if a, due := restored.Look(began.Add(11*time.Minute), "x"); !due || a.ID() == (Alert{Type: StoreDown, At: a.At}).ID() || a.Seq < 1e9 {
		t.Errorf("after a restore: %+v, %v, want an id that was not used before", a, due)
	}
	if a, due := other.Look(began.Add(time.Hour), "x"); due {
		t.Errorf("at once: %+v", a)
	}
	if a, due := other.Look(began.Add(time.Hour+StoreGrace), "x"); !due || a.Seq != 2 || a.ID() == (Alert{Type: StoreDown, At: a.At}).ID() {
		t.Errorf("another instance goes on with %+v, %v", a, due)
	}
}
