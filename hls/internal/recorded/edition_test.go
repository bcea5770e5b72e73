package recorded

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/moqmesh/moqmesh/hls/internal/message"
	"github.com/moqmesh/moqmesh/hls/internal/presentation"
	"github.com/moqmesh/moqmesh/internal/media/timeline"
)

func TestFaultOfAnotherShowDoesNotHideATimeline(t *testing.T) {
	wanted := New(&presentation.Base{Ctx: t.Context()}, "good")
	wanted.timeline = &timeline.Timeline{ID: "show"}
	open := func(_ context.Context, run string) (*Recording, error) {
		if run == wanted.ID {
			return wanted, nil
		}
		return nil, message.ErrDetached
	}
	runs := slices.Values([]string{"faulty", "good"})
	if r, err := InTimeline(t.Context(), "show", runs, open); r != wanted {
		t.Errorf("the timeline is not found: %v", err)
	}
	// The faulty run may be in this one, so nobody knows that it does not exist.
	if _, err := InTimeline(t.Context(), "other", runs, open); !errors.Is(err, message.ErrDetached) {
		t.Errorf("another timeline gives %v, want the fault", err)
	}
}
