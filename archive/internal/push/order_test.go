package push

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/hlsindex/feed"
	"github.com/moqmesh/moqmesh/internal/test/testlog"
	"github.com/moqmesh/moqmesh/internal/test/testorder"
	"github.com/moqmesh/moqmesh/moq"
)

func TestLateResentAndMissingGroups(t *testing.T) {
	testorder.Run(t, testorder.User{Read: func(t *testing.T, in *testorder.Track) error {
		var log testlog.Log
		s := &stream{output: &output{log: log.Logger()}}
		media := &track{init: in.Init}
		media.Name = in.Name
		take := func(one sample) { in.Got(one.Payload) }
		err := s.subscribe(t.Context(), feed.Source{Broadcast: in.Broadcast}, media, moq.Start{NoEarlier: true}, take)
		if log.Count("groups are missing") > 0 {
			in.Warned()
		}
		return err
	}})
}
