package control

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/moqmesh/moqmesh/control/fleet"
)

// acksNote names the note with the acknowledged alerts: the time of the acknowledgement, by subject.
const acksNote = "acknowledged"

// ackPeriod is the interval at which acknowledgements given at other instances are read.
const ackPeriod = 5 * time.Second

// acks are the acknowledgements as last read; nil = none.
type acks struct {
	atomic.Pointer[map[string]time.Time]
}

// of returns when the alert was acknowledged; nil = it was not. An acknowledgement does not hold for what begins later.
func (a *acks) of(v fleet.Alert) *time.Time {
	if all := a.Load(); all != nil {
		if at, ok := (*all)[v.Subject()]; ok && !at.Before(v.At) {
			return &at
		}
	}
	return nil
}

// followAcks reads them until ctx ends.
func (s *Server) followAcks(ctx context.Context) error {
	return every(ctx, ackPeriod, func(ctx context.Context) {
		if len(s.tracker.Ongoing()) == 0 {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, storeTime)
		defer cancel()
		if text, err := s.store.Note(ctx, acksNote); err == nil {
			s.acks.read(text)
		}
	})
}

func (a *acks) read(text string) {
	var all map[string]time.Time
	if json.Unmarshal([]byte(text), &all) == nil { // otherwise a newer version wrote it
		a.Store(&all)
	}
}

// unacknowledged returns those that nobody has acknowledged.
func (s *Server) unacknowledged() []fleet.Alert {
	return slices.DeleteFunc(s.tracker.Ongoing(), func(a fleet.Alert) bool { return s.acks.of(a) != nil })
}

// troubles returns what goes on, for the operators' document.
func (s *Server) troubles() (all []fleet.Trouble) {
	for _, a := range s.tracker.Ongoing() {
		all = append(all, fleet.Trouble{Alert: a, Acknowledged: s.acks.of(a)})
	}
	return all
}

type ackRequest struct {
	Name string `path:"name" maxLength:"63" doc:"id of the relay or region, store or fleet"`
}

// acknowledge records that an operator knows about what goes on.
func (s *Server) acknowledge(ctx context.Context, in *ackRequest) (*struct{}, error) {
	going := s.tracker.Ongoing()
	known := slices.DeleteFunc(slices.Clone(going), func(a fleet.Alert) bool { return a.Name() != in.Name })
	if len(known) == 0 {
		return nil, problem(http.StatusNotFound, "no alert of that name is active")
	}
	at := now()
	text, err := s.store.ChangeNote(ctx, at, acksNote, func(text string) (string, error) {
		all := make(map[string]time.Time)
		if text != "" && json.Unmarshal([]byte(text), &all) != nil {
			return "", errors.New("a newer version has written the acknowledgements")
		}
		maps.DeleteFunc(all, func(subject string, _ time.Time) bool { // what is over
			return !slices.ContainsFunc(going, func(a fleet.Alert) bool { return a.Subject() == subject })
		})
		for _, a := range known {
			all[a.Subject()] = at
			s.log.Info("alert acknowledged", "type", string(a.Type), "node", a.Node, "region", a.Region)
		}
		b, err := json.Marshal(all)
		return string(b), err
	})
	if err == nil {
		s.acks.read(text)
	}
	return nil, err
}
