//go:build e2e

package year

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/url"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluenviron/gortmplib"
	"github.com/bluenviron/gortmplib/pkg/codecs"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"

	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/internal/timing"
	"github.com/moqmesh/moqmesh/moq/client"
)

const (
	framePeriod = time.Second / 10
	groupFrames = 10
	// frameBytes is the size of a frame's label. It is large, so that the protocols add little to the usage.
	frameBytes = 8000
	// clientTimeout is how long a client waits for the server before it gives up.
	clientTimeout = 5 * time.Second
	// reconnectDelay is how long an encoder or a viewer waits before it tries again.
	reconnectDelay = time.Second / 2
)

// video is what encoders send. Each frame that is sent gets a number of its own.
type video struct {
	format atomic.Pointer[format] // encoders take it up with their next group
	sent   atomic.Int64
}

// format is a group of H.264 frames, which encoders send over and over.
type format struct {
	codec      *codecs.H264
	frames     [][]byte
	reconnects bool         // an encoder begins a new connection for it
	first      atomic.Int64 // the number of the first frame that was sent in it; 0 = none was
}

func encodeVideo(y *year) *video {
	v := new(video)
	v.format.Store(encodeFormat(y, 160))
	return v
}

func encodeFormat(y *year, width int) *format {
	var units h264.AnnexB
	y.must(units.Unmarshal(testproc.Run(y.T, "ffmpeg", exec.Command(testproc.Tool(y.T, "ffmpeg"), "-v", "error", "-f", "lavfi", "-i", fmt.Sprintf("testsrc2=size=%dx90:rate=10", width),
		"-frames:v", strconv.Itoa(groupFrames), "-c:v", "libx264", "-preset", "ultrafast", "-pix_fmt", "yuv420p", "-f", "h264", "-"))))
	v := &format{codec: new(codecs.H264)}
	for _, unit := range units {
		switch h264.NALUType(unit[0] & 0x1f) {
		case h264.NALUTypeSPS:
			v.codec.SPS = unit
		case h264.NALUTypePPS:
			v.codec.PPS = unit
		case h264.NALUTypeIDR, h264.NALUTypeNonIDR:
			v.frames = append(v.frames, unit)
		}
	}
	return v
}

// label returns an SEI unit of unregistered user data (H.264, D.1.7), which reaches viewers and recordings unchanged.
func label(number int64) []byte {
	const userData, stopBit = 5, 0x80
	size := append(bytes.Repeat([]byte{0xff}, frameBytes/0xff), frameBytes%0xff)
	return slices.Concat([]byte{byte(h264.NALUTypeSEI), userData}, size, fmt.Appendf(nil, "%-*s", frameBytes, fmt.Sprintf("frame number %d;", number)), []byte{stopBit})
}

var labelText = regexp.MustCompile(`frame number (\d+);`)

// numbersIn returns the numbers of the frames in a payload or a file.
func numbersIn(media []byte) (numbers []int64) {
	for _, match := range labelText.FindAllSubmatch(media, -1) {
		number, _ := strconv.ParseInt(string(match[1]), 10, 64)
		numbers = append(numbers, number)
	}
	return numbers
}

// stream is a public stream, and its addresses from before the first event.
type stream struct {
	controlapi.Stream
	scope, key string
}

func addStream(y *year, scope string, fields controlapi.Fields) stream {
	api := y.public(y.first.OperatorKey)
	fields["public"] = true
	made, _, err := api.AddStream(y.Context(), scope, fields)
	y.must(err)
	return stream{made, scope, addKey(y, made.ID)}
}

func addKey(y *year, stream string) string {
	var made struct{ Key string }
	_, err := y.public(y.first.OperatorKey).Change(y.Context(), "POST", "/v1/streams/"+stream+"/keys", controlapi.Fields{}, &made)
	y.must(err)
	return made.Key
}

// send is an encoder that sends over RTMP, until ctx or its connection ends.
func (v *video) send(ctx context.Context, to stream) error {
	u, err := url.Parse(strings.Replace(to.Ingest.RTMP, apitypes.KeyPlaceholder, to.key, 1))
	if err != nil {
		return err
	}
	u.Path, u.Fragment = path.Dir(u.Path), to.key
	conn := &gortmplib.Client{URL: u, Publish: true}
	dialling, cancel := context.WithTimeout(ctx, clientTimeout)
	defer cancel()
	if err := conn.Initialize(dialling); err != nil {
		return err
	}
	defer conn.Close()
	go func() {
		_, _ = io.Copy(io.Discard, conn.NetConn()) // the next write fails
		conn.Close()
	}()
	current := v.format.Load()
	track := &gortmplib.Track{Codec: current.codec}
	w := &gortmplib.Writer{Conn: conn, Tracks: []*gortmplib.Track{track}}
	if err := w.Initialize(); err != nil {
		return err
	}
	for n, began := 0, time.Now(); ; n++ {
		at := time.Duration(n) * framePeriod
		err := errors.Join(timing.Sleep(ctx, time.Until(began.Add(at))), conn.NetConn().SetWriteDeadline(time.Now().Add(clientTimeout)))
		if err != nil {
			return err
		}
		var units [][]byte
		if next := v.format.Load(); next != current && n%groupFrames == 0 {
			if next.reconnects {
				return errors.New("the format has changed")
			}
			current, units = next, [][]byte{next.codec.SPS, next.codec.PPS}
		}
		number := v.sent.Add(1)
		current.first.CompareAndSwap(0, number)
		if err := w.WriteH264(track, at, at, append(units, label(number), current.frames[n%groupFrames])); err != nil {
			return err
		}
	}
}

// watch is a viewer that asks for a seat and reads video over QUIC, until see returns false or no frame comes in time.
func (s *server) watch(ctx context.Context, of stream, see func(number int64, bytes int) bool) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stall := time.AfterFunc(clientTimeout, func() { cancel(errors.New("no frame")) })
	defer stall.Stop()
	var seat struct {
		Broadcast, Token string
		Relays           []struct{ URL string }
	}
	if _, err := s.public("").Ask(ctx, "POST", "/v1/play/"+of.ID+"/admit", "{}", &seat); err != nil {
		return err
	}
	if len(seat.Relays) == 0 {
		return errors.New("no relay is offered")
	}
	subscribe := func(track string) iter.Seq2[client.Frame, error] {
		return client.Subscribe(ctx, seat.Relays[0].URL+"?jwt="+seat.Token, seat.Broadcast, track, &client.Options{TLS: s.trust})
	}
	track := "video"
	if of.Record { // only the show changes its format
		var err error
		track, err = videoTrack(subscribe("catalog.json"))
		if err != nil {
			return err
		}
	}
	for frame, err := range subscribe(track) {
		if err != nil {
			return err
		}
		stall.Reset(clientTimeout)
		if numbers := numbersIn(frame.Payload); len(numbers) != 1 {
			return fmt.Errorf("a frame has the numbers %v", numbers)
		} else if !see(numbers[0], len(frame.Payload)) {
			return nil
		}
	}
	return errors.New("the broadcast has ended")
}

// videoTrack returns the name of the video track in the first catalog. It changes with the format.
func videoTrack(catalogs iter.Seq2[client.Frame, error]) (string, error) {
	for frame, err := range catalogs {
		if err != nil {
			return "", err
		}
		var catalog struct {
			Video struct{ Renditions map[string]any }
		}
		if err := json.Unmarshal(frame.Payload, &catalog); err != nil {
			return "", err
		}
		for name := range catalog.Video.Renditions {
			return name, nil
		}
	}
	return "", errors.New("the broadcast has no video")
}

// arrival is a frame that the show's viewer has got.
type arrival struct {
	number int64
	bytes  int
	at     time.Time
}

// show is a recorded broadcast with one encoder and one viewer, both of which reconnect. It is alone in its account.
type show struct {
	stream
	source      *video
	connections atomic.Int64 // how many the encoder and the viewer have begun

	mu   sync.Mutex
	seen []arrival
	err  error // why the viewer has last left
}

func startShow(y *year) *show {
	s := &show{stream: addStream(y, addAccount(y, "show"), controlapi.Fields{"namespace": "show", "record": true})}
	s.source = encodeVideo(y)
	y.repeat(reconnectDelay, func(ctx context.Context) {
		s.connections.Add(1)
		_ = s.source.send(ctx, s.stream) // the viewer notices
	})
	y.repeat(reconnectDelay, func(ctx context.Context) {
		s.connections.Add(1)
		err := y.watch(ctx, s.stream, func(number int64, bytes int) bool {
			s.mu.Lock()
			defer s.mu.Unlock()
			s.seen = append(s.seen, arrival{number, bytes, time.Now()})
			return true
		})
		s.mu.Lock()
		defer s.mu.Unlock()
		s.err = err
	})
	return s
}

func addAccount(y *year, name string) (scope string) {
	account, _, err := y.public(y.first.OperatorKey).AddAccount(y.Context(), controlapi.Fields{"name": name})
	y.must(err)
	return account.Scope
}

func (s *show) arrivals() []arrival {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clip(s.seen)
}

// seenSince returns an error unless the viewer has got a group of frames since a time.
func (s *show) seenSince(since time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.seen) < groupFrames || s.seen[len(s.seen)-groupFrames].at.Before(since) {
		return fmt.Errorf("the viewer has left with: %w", s.err)
	}
	return nil
}

// watchForDisturbance returns a function that reports whether a client has reconnected, or a frame was lost, since now.
func (s *show) watchForDisturbance() func() error {
	connections, from := s.connections.Load(), len(s.arrivals())-1
	return func() error {
		seen := s.arrivals()[from:]
		switch missed := seen[len(seen)-1].number - seen[0].number + 1 - int64(len(seen)); {
		case s.connections.Load() != connections:
			return errors.New("the encoder or the viewer had to reconnect")
		case missed != 0:
			return fmt.Errorf("the viewer has missed %d frames", missed)
		}
		return nil
	}
}
