//go:build e2e

package noisy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/hlscheck"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/moq"
)

// show is a recorded stream with an encoder and viewers, each of which fails the test if it loses anything.
type show struct {
	*stream
	encoder  *testproc.Process
	progress []*atomic.Int64 // of each viewer, in groups of video
}

// startShow starts the encoder of a stream.
func startShow(t *testing.T, a *account, name string, c clip) *show {
	s := a.addStream(t, name, "record", "rewind")
	return &show{stream: s, encoder: c.send(t, 1, s.Ingest.RTMP)}
}

// addViewers adds an HLS viewer and some MoQ viewers.
func (s *show) addViewers(t *testing.T, moqViewers int) {
	watch := func(kind string, follow func(context.Context, *atomic.Int64) error) {
		groups := new(atomic.Int64)
		s.progress = append(s.progress, groups)
		background(t, func(ctx context.Context) {
			if err := follow(ctx, groups); ctx.Err() == nil {
				t.Errorf("%s viewer of %s, after %d groups: %v", kind, s.Namespace, groups.Load(), err)
			}
		})
	}
	player := &http.Client{Transport: new(http.Transport)}
	playlist := s.awaitVideoPlaylist(t, player) // so the tracks exist
	for range moqViewers {
		_, b := s.find(t, s.Namespace)
		watch("MoQ", func(ctx context.Context, groups *atomic.Int64) error { return followTrack(ctx, b, groups) })
	}
	watch("HLS", func(ctx context.Context, groups *atomic.Int64) error {
		return followPlaylist(ctx, player, playlist, groups)
	})
}

// followTrack reads each group of the video to its end, until one is incomplete or has not arrived. A player would skip a group
// that is merely late, which on a busy machine says nothing about the server.
func followTrack(ctx context.Context, b *moq.Broadcast, groups *atomic.Int64) error {
	const maxAge, maxDisorder = 30 * time.Second, 5
	sub, err := b.Subscribe(moq.TrackKey{Name: "video"}, moq.SubscribeOptions{MaxAge: maxAge}, nil)
	if err != nil {
		return err
	}
	defer sub.Close()
	complete := make(map[uint64]bool)
	var next uint64 // the oldest group since the first one that is not complete
	for {
		group, ok, err := sub.NextGroup(ctx)
		if !ok {
			return errors.Join(errors.New("the track has ended"), err)
		}
		frames := -1
		for ; ok; frames++ {
			_, ok, err = group.ReadFrame(ctx)
		}
		if err != nil || frames != framesPerGroup {
			return errors.Join(fmt.Errorf("group %d has %d frames", group.Sequence(), frames), err)
		}
		if len(complete) == 0 {
			next = group.Sequence()
		}
		complete[group.Sequence()] = true
		for ; complete[next]; next++ {
			groups.Add(1)
		}
		if group.Sequence() > next+maxDisorder {
			return fmt.Errorf("group %d has not arrived", next)
		}
	}
}

// awaitVideoPlaylist returns the address of the media playlist of the stream's video.
func (s *stream) awaitVideoPlaylist(t *testing.T, player *http.Client) (address string) {
	t.Helper()
	testproc.Eventually(t, "HLS of "+s.Namespace, func() error {
		body, err := getOK(t.Context(), player, s.playlistURL())
		if err != nil {
			return err
		}
		uris, err := hlscheck.Renditions(string(body))
		if i := slices.IndexFunc(uris, func(uri string) bool { return strings.Contains(uri, "/video/") }); i >= 0 {
			address = hlscheck.Resolve(s.playlistURL(), uris[i])
			return err
		}
		return fmt.Errorf("no video in %s", body)
	})
	return address
}

func loadPlaylist(ctx context.Context, player *http.Client, address string) (*hlscheck.Playlist, error) {
	body, err := getOK(ctx, player, address)
	if err != nil {
		return nil, err
	}
	return hlscheck.Parse(string(body))
}

// followPlaylist downloads each segment from the live edge on, until one is missing or a request fails.
func followPlaylist(ctx context.Context, player *http.Client, address string, groups *atomic.Int64) error {
	p, err := loadPlaylist(ctx, player, address)
	if err != nil {
		return err
	}
	for next, _ := p.Next(); ; next++ {
		if p, err = loadPlaylist(ctx, player, fmt.Sprintf("%s?_HLS_msn=%d", address, next)); err != nil {
			return err
		}
		i := slices.IndexFunc(p.Segments, func(s hlscheck.Segment) bool { return s.Sequence == next && s.URI != "" })
		if i < 0 || p.Segments[i].Gap || p.Segments[i].Discontinuity != 0 {
			return fmt.Errorf("segment %d is missing, or follows a break: %+v", next, p.Segments)
		}
		if _, err := getOK(ctx, player, hlscheck.Resolve(address, p.Segments[i].URI)); err != nil {
			return err
		}
		groups.Add(1)
	}
}

// awaitGroups waits until each viewer has had a number of groups in all.
func (s *show) awaitGroups(t *testing.T, groups int64) {
	t.Helper()
	testproc.EventuallyWithin(t, testproc.Timeout+time.Duration(groups)*2*time.Second, "the viewers of "+s.Namespace+" go on", func() error {
		if t.Failed() {
			t.FailNow()
		}
		if least := s.leastGroups(); least < groups {
			return fmt.Errorf("one has had %d groups, want %d", least, groups)
		}
		return nil
	})
}

func (s *show) leastGroups() int64 {
	return slices.MinFunc(s.progress, func(a, b *atomic.Int64) int { return int(a.Load() - b.Load()) }).Load()
}

// recordings returns the archive's list for the stream.
func (s *stream) recordings(ctx context.Context) ([]apitypes.Recording, error) {
	var list apitypes.Recordings
	body, err := getOK(ctx, http.DefaultClient, s.server.API+"archive/recordings/"+s.scope+"/"+s.Namespace+"?jwt="+s.viewerToken)
	if err == nil {
		err = json.Unmarshal(body, &list)
	}
	return list.Recordings, err
}

// expectComplete checks that the encoder was never closed, and that one recording without gaps has all that the viewers had.
// It returns the recording's bitrate in Mbit/s.
func (s *show) expectComplete(t *testing.T) (bitrate float64) {
	t.Helper()
	watched := s.leastGroups()
	testproc.Eventually(t, "the recording of "+s.Namespace+" is complete", func() error {
		if !s.encoder.Running() {
			t.Fatalf("the encoder of %s has ended: %s", s.Namespace, s.encoder.Tail())
		}
		all, err := s.recordings(t.Context())
		if err != nil || len(all) != 1 || !all[0].Live {
			return errors.Join(fmt.Errorf("recordings: %+v", all), err)
		}
		for _, track := range all[0].Tracks {
			if len(track.Gaps) > 0 || track.Kind == "video" && int64(track.Groups) < watched {
				return fmt.Errorf("%+v, and viewers have had %d groups", track, watched)
			}
		}
		bitrate = 8 * float64(all[0].Bytes) / (all[0].To - all[0].From) / 1e6
		return nil
	})
	return bitrate
}
