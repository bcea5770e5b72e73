package alerting

import (
	"io"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/fleet"
)

// TestAcknowledgementCoversWhatWasActive: reminders stop for the alert that was acknowledged, and not for a later one.
func TestAcknowledgementCoversWhatWasActive(t *testing.T) {
	m := manager(t, nil, nil)
	now := time.Now()
	m.tracker.RecordStore(now.Add(-time.Minute), io.ErrUnexpectedEOF, false)
	raised := m.tracker.RecordStore(now, io.ErrUnexpectedEOF, false)
	if len(raised) != 1 || len(m.unacknowledged()) != 1 {
		t.Fatalf("raised %v, to remind of %v", raised, m.unacknowledged())
	}
	m.acks.Store(&map[string]time.Time{raised[0].Subject(): now})
	if got := m.unacknowledged(); len(got) != 0 {
		t.Errorf("once acknowledged, still to remind of %v", got)
	}
	if m.acks.of(fleet.Alert{Type: fleet.StoreDown, At: now.Add(time.Hour)}) != nil {
		t.Error("what begins later counts as acknowledged")
	}
}
