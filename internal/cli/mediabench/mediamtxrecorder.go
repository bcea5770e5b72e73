package mediabench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/archive/archivetest"
	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/ports"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/session"
)

// recorderConfig is for mediamtx 1.17. It records with its defaults: fragments of a second, in a file for each hour.
const recorderConfig = `logLevel: warn
rtsp: false
webrtc: false
srt: false
hls: false
rtmpAddress: %s
playback: true
playbackAddress: %s
paths:
  all_others:
    record: true
    recordPath: recordings/%%path/%%Y-%%m-%%d_%%H-%%M-%%S-%%f
    recordDeleteAfter: 0s
`

// mediamtxRecorder gets its broadcasts over RTMP, from our restreaming.
type mediamtxRecorder struct {
	film           *film
	rtmp, playback string
	origin         *moq.Origin
	pusher         *archivetest.Pusher
}

func (*mediamtxRecorder) name() string { return "mediamtx" }

func (r *mediamtxRecorder) prepare(_ context.Context, p *programs) error {
	addrs, err := ports.Free("127.0.0.1", 2)
	if err != nil {
		return err
	}
	r.rtmp, r.playback = addrs[0], addrs[1]
	return os.WriteFile(filepath.Join(p.dir, "mediamtx.yml"), fmt.Appendf(nil, recorderConfig, r.rtmp, r.playback), 0o600)
}

func (r *mediamtxRecorder) start(ctx context.Context, p *programs) (*launch.Process, error) {
	cmd := p.mediamtx(ctx)
	return p.start(ctx, r.name(), cmd, r.rtmp) // which it opens after the other
}

// feed dials at once after a restart, as the best of encoders would.
func (r *mediamtxRecorder) feed(ctx context.Context, p *programs, broadcasts int) error {
	var destinations []archivetest.Destination
	for i := range broadcasts {
		destinations = append(destinations, archivetest.Destination{Broadcast: camera(i), Server: "rtmp://" + r.rtmp + "/" + camera(i)})
	}
	if r.pusher != nil {
		r.pusher.Set(nil)
		r.pusher.Set(destinations)
		return nil
	}
	r.origin = moq.NewOrigin(session.RandomID(), moq.NewCache(feedCache))
	r.pusher = archivetest.NewPusher(r.origin)
	r.pusher.Set(destinations)
	p.feeding.Go(func() { r.pusher.Run(ctx) })
	return r.film.publish(ctx, p, r.origin, broadcasts)
}

func (r *mediamtxRecorder) lost(ctx context.Context) (lost time.Duration, err error) {
	var spans []struct {
		Start    time.Time
		Duration float64
	}
	if err := getJSON(ctx, "http://"+r.playback+"/list?path="+camera(0), &spans); err != nil {
		return 0, err
	}
	for i := 1; i < len(spans); i++ {
		lost += spans[i].Start.Sub(spans[i-1].Start) - time.Duration(spans[i-1].Duration*float64(time.Second))
	}
	return lost, nil
}

// makeHistory links a short recording into each hour of one broadcast. The others stay empty: mediamtx reads no folder but that.
func (r *mediamtxRecorder) makeHistory(_ context.Context, folder string, broadcasts int) (string, error) {
	recorded, err := filepath.Glob(filepath.Join(folder, camera(0), "*.mp4"))
	if len(recorded) == 0 {
		return "", errors.Join(err, errors.New("nothing was recorded"))
	}
	for i := range broadcasts {
		err = errors.Join(err, os.Mkdir(filepath.Join(folder, "old"+strconv.Itoa(i)), 0o700))
	}
	for hour := range time.Duration(historyHours) {
		name := time.Now().Add(-hour*time.Hour).Format("2006-01-02_15-04-05") + "-000000.mp4"
		err = errors.Join(err, os.Link(recorded[0], filepath.Join(folder, "old0", name)))
	}
	return "http://" + r.playback + "/list?path=old0", err
}
