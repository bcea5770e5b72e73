package control

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/store"
)

// This file seats the holders of tickets who have left and come back. Our players ask for a renewal first, and wait their turn
// there. Other clients go straight to a relay, and are sent away again if there is no seat for them.

// returnBatch is how many returning tokens are looked up at once.
const returnBatch = 1000

// returnToSeat gives a ticket of a stream a seat again, within the limits of the stream and its account. With wait, it keeps a place
// in the waiting room if there is none.
func (s viewerAPI) returnToSeat(ctx context.Context, v store.Stream, id, subject string, wait bool) error {
	settle, err := s.limits.ReserveViewer(ctx, v, subject)
	if err != nil {
		return err
	}
	place, err := s.store.Return(store.WithAccount(ctx, v.Scope), now(), v.ID, id, wait)
	settle(err == nil && place.Seated)
	if err != nil || place.Seated {
		return err
	}
	full := problem(http.StatusServiceUnavailable, fmt.Sprintf("all seats are taken, and this ticket is number %d in the waiting room", place.Position)).as(codeSeatsTaken)
	full.retry = int(waitingRetry(place.Position) / time.Second)
	return full
}

// seatArrivals seats the tickets that have begun a session without a seat, and has the sessions of the others closed.
func (s viewerAPI) seatArrivals(ctx context.Context) error {
	for arrived := s.tracker.Arrived(); len(arrived) > 0; arrived = arrived[min(len(arrived), returnBatch):] {
		if err := s.seatSome(ctx, arrived[:min(len(arrived), returnBatch)]); err != nil {
			s.tracker.ArriveAgain(arrived)
			return err
		}
	}
	return nil
}

func (s viewerAPI) seatSome(ctx context.Context, ids []string) error {
	tickets, err := s.store.Unseated(ctx, now(), ids)
	if err != nil {
		return err
	}
	for _, t := range tickets {
		err := s.returnToSeat(ctx, store.Stream{ID: t.Stream, Scope: t.Scope}, t.ID, t.Subject, false)
		switch _, limited := errors.AsType[*store.LimitError](err); {
		case err == nil && !s.tracker.IsLive(t.ID):
			s.tracker.Recheck(t.ID, time.Now())
		case limited || err != nil && !store.Failed(err):
			s.tracker.Evict(t.ID)
		case err != nil:
			return err
		}
	}
	return nil
}
