package alerting

import (
	"context"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

// senderNote names the note with the last time that an instance with a webhook was running.
const senderNote = "sender"

// The time is saved every senderPeriod. If it is older than senderGone, no other instance is expected to send alerts.
const (
	senderPeriod = time.Minute
	senderGone   = 24 * time.Hour
)

// NoteSender tells instances without a webhook that this one has one, until ctx ends.
func (m *Manager) NoteSender(ctx context.Context) error {
	tick := time.NewTicker(followPeriod)
	defer tick.Stop()
	var noted time.Time
	for {
		if now := time.Now(); noted.IsZero() || now.Sub(noted) >= senderPeriod {
			if err := m.setNote(ctx, now, senderNote, now.UTC().Format(time.RFC3339)); err == nil {
				noted = now
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// othersSend reports whether another instance has a webhook.
func (m *Manager) othersSend(ctx context.Context) (bool, error) {
	if !m.store.Many() {
		return false, nil
	}
	text, err := m.store.Note(ctx, senderNote)
	if errors.Is(err, store.ErrNotFound) {
		return false, nil
	}
	at, _ := time.Parse(time.RFC3339, text)
	return time.Since(at) < senderGone, err
}

func (m *Manager) setNote(ctx context.Context, now time.Time, name, text string) error {
	ctx, cancel := context.WithTimeout(ctx, storeTime)
	defer cancel()
	return m.store.SetNote(ctx, now, name, text)
}
