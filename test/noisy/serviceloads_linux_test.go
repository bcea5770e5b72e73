//go:build e2e

package noisy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"sync"
	"testing"
	"time"

	"github.com/bluenviron/gortmplib"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/internal/transcoded"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// dialRTMP connects an encoder that sends nothing, until the test ends.
func (s *stream) dialRTMP(t *testing.T, streamKey string) error {
	u, err := url.Parse(s.Ingest.RTMP)
	must(t, err)
	u.Path, u.Fragment = path.Dir(u.Path), streamKey
	c := &gortmplib.Client{URL: u, Publish: true}
	if err := c.Initialize(t.Context()); err != nil {
		return err
	}
	t.Cleanup(c.Close)
	return nil
}

// floodIngest sends recorded streams much faster than real time. An encoder that is closed asks again, to learn why.
func floodIngest(t *testing.T, r *round) {
	encoders, speed := r.between(3, 5), r.between(10, 14)
	t.Logf("%d encoders at %d times 8 Mbit/s", encoders, speed)
	var streams []*stream
	for i := range encoders {
		streams = append(streams, r.greedy.addStream(t, fmt.Sprint("flood", i), "record"))
	}
	closed := make(chan *stream, encoders)
	for _, s := range streams {
		encoder := r.high.send(t, speed, s.Ingest.RTMP)
		go func() { <-encoder.Exited; closed <- s }()
	}
	select {
	case s := <-closed:
		r.hear(s.dialRTMP(t, s.Key))
	case <-time.After(testproc.Timeout):
		t.Fatal("no encoder was closed")
	}
}

// crowdIngest connects encoders until some are refused. The operator has lifted the account's own limit.
func crowdIngest(t *testing.T, r *round) {
	r.greedy.setLimits(t, controlapi.Fields{"max_broadcasts": 1000})
	s := r.greedy.addStream(t, "crowd")
	surplus := r.between(5, 50)
	for i := 0; surplus > 0 && i < 2000; i++ {
		if err := s.dialRTMP(t, fmt.Sprintf("%s/%s/%d?token=%s", s.scope, s.Namespace, i, s.publisherToken)); err != nil {
			r.hear(err)
		}
		if r.heard("as many broadcasts as it takes") == nil {
			surplus--
		}
	}
}

// request makes a request on a connection of its own. It passes on a refusal, and leaves any other answer unread until ctx ends.
func (r *round) request(ctx context.Context, address string) {
	c := &http.Client{Transport: new(http.Transport)}
	defer c.CloseIdleConnections()
	res, err := open(ctx, c, address)
	if err != nil {
		return // an idle connection is evicted without an answer
	}
	defer func() { _ = res.Body.Close() }()
	if res.StatusCode != http.StatusOK {
		body, _ := io.ReadAll(res.Body)
		r.hear(fmt.Sprintf("%s: %s", res.Status, body))
	}
	<-ctx.Done()
}

// crowdFront has more HLS viewers wait for a segment than the front has connections.
func crowdFront(t *testing.T, r *round) {
	r.greedy = r.loud.account
	playlist := r.loud.awaitVideoPlaylist(t, http.DefaultClient)
	viewers := r.between(400, 800)
	t.Logf("%d viewers", viewers)
	p, err := loadPlaylist(t.Context(), http.DefaultClient, playlist)
	must(t, err)
	next, _ := p.Next()
	pace := time.Tick(2 * time.Millisecond)
	for range viewers {
		<-pace
		background(t, func(ctx context.Context) { r.request(ctx, fmt.Sprintf("%s?_HLS_msn=%d", playlist, next+1)) })
	}
}

// stallClips begins downloads until some are refused, and reads none.
func stallClips(t *testing.T, r *round) {
	const seconds = 16 // more bytes than the buffers of the sockets hold
	r.greedy = r.loud.account
	testproc.Eventually(t, "the recording is long enough", func() error {
		all, err := r.loud.recordings(t.Context())
		if err != nil || len(all) == 0 || all[0].To < seconds+2 {
			return errors.Join(fmt.Errorf("recordings: %+v", all), err)
		}
		return nil
	})
	address, surplus := r.loud.clipURL(t, seconds), r.between(5, 40)
	pace := time.Tick(20 * time.Millisecond)
	for i := 0; surplus > 0 && i < 1000; i++ {
		<-pace
		background(t, func(ctx context.Context) { r.request(ctx, address) })
		if r.heard("has its share") == nil {
			surplus--
		}
	}
}

// fillTranscoder takes both slots of the transcoder, until the calm account needs one.
func fillTranscoder(t *testing.T, r *round) {
	var streams []*stream
	for i, a := range []*account{r.greedy, r.greedy, r.calm.account} {
		s := a.addStream(t, fmt.Sprint("transcoded", i), "transcode")
		r.low.send(t, 1, s.Ingest.RTMP)
		streams = append(streams, s)
	}
	for _, s := range streams[:2] {
		b, track := awaitRendition(t, s)
		r.watchTrack(t, b, track)
	}
	awaitRendition(t, streams[2])
}

// awaitRendition waits for the first frame of a stream's transcoded video. The client assumes a hidden broadcast without
// an announcement, so find returns before a full relay has closed the session. Only then does the viewer come back.
func awaitRendition(t *testing.T, s *stream) (b *moq.Broadcast, track string) {
	c, b := s.find(t, transcoded.Path(s.Namespace))
	first := func(track string) ([]byte, error) {
		ctx, cancel := context.WithTimeout(t.Context(), refusalTimeout)
		defer cancel()
		for f, err := range client.Frames(ctx, b, moq.TrackKey{Name: track}, moq.SubscribeOptions{MaxAge: time.Minute}) {
			return f.Payload, err
		}
		return nil, io.EOF
	}
	testproc.Eventually(t, "a rendition of "+s.Namespace, func() error {
		if ended := context.Cause(c.open); ended != nil {
			if _, full := transport.RetryAfter(ended); !full {
				t.Fatalf("the session of the viewer of %s has ended: %v", s.Namespace, ended)
			}
			c, b = s.find(t, transcoded.Path(s.Namespace))
			return fmt.Errorf("the relay has refused the viewer: %w", ended)
		}
		var catalog struct {
			Video struct{ Renditions map[string]any }
		}
		content, err := first("catalog.json")
		if err != nil {
			return fmt.Errorf("the transcoder's catalog: %w", err)
		}
		must(t, json.Unmarshal(content, &catalog))
		for track = range catalog.Video.Renditions {
			_, err := first(track)
			return err
		}
		return fmt.Errorf("no video in %s", content)
	})
	return b, track
}

// floodAPI calls the API from several goroutines, faster than the account may.
func floodAPI(t *testing.T, r *round) {
	callers := r.between(10, 40)
	t.Logf("%d callers", callers)
	background(t, func(ctx context.Context) {
		var calling sync.WaitGroup
		defer calling.Wait()
		for range callers {
			api := r.greedy.server.api(r.greedy.api.Key)
			calling.Go(func() {
				for range timing.Ticks(ctx, time.Duration(callers)*2*time.Millisecond) { // 500 calls a second in all
					_, err := api.Streams(ctx, "")
					r.hear(err)
				}
			})
		}
	})
}
