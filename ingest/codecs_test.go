package ingest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/bluenviron/gortmplib"
	"github.com/bluenviron/gortmplib/pkg/codecs"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/av1"
	"github.com/bluenviron/mediacommon/v2/pkg/codecs/h264"
	"github.com/bluenviron/mediacommon/v2/pkg/formats/fmp4"
	mp4 "github.com/bluenviron/mediacommon/v2/pkg/formats/mp4/codecs"

	"github.com/moqmesh/moqmesh/internal/test/testtool"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
)

// pictureList has the pictures of a film.
type pictureList struct {
	track *media.Track
	all   []media.Sample
}

func (l *pictureList) Tracks(all []*media.Track) error {
	l.track = all[0]
	return nil
}

func (l *pictureList) Sample(_ *media.Track, s media.Sample) error {
	l.all = append(l.all, s)
	return nil
}

// film encodes two seconds.
func film(t *testing.T, encoder ...string) (all pictureList) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "film.mp4")
	args := append([]string{"-loglevel", "error", "-f", "lavfi", "-i", "testsrc2=size=320x180:rate=10", "-t", "2", "-g", "10", "-pix_fmt", "yuv420p"}, append(encoder, path)...)
	if out, err := exec.CommandContext(t.Context(), testtool.Find(t, "ffmpeg", "apt-get install ffmpeg"), args...).CombinedOutput(); err != nil {
		t.Fatalf("ffmpeg: %v\n%s", err, out)
	}
	in, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer in.Close()
	if err := media.Read(in, &all); err != nil {
		t.Fatal(err)
	}
	return all
}

// listening is a sink that publishes.
type listening struct{ *media.Writer }

func (l listening) Tracks(all []*media.Track) error { return l.Writer.Tracks(time.Now(), all) }
func (l listening) Sample(t *media.Track, s media.Sample) error {
	return l.Writer.Sample(time.Now(), t, s)
}

// overRTMP sends what write does to an ingest, and returns what that publishes.
func overRTMP(t *testing.T, tracks []*gortmplib.Track, write func(w *gortmplib.Writer) error) *moq.Broadcast {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	sent := make(chan error)
	go func() {
		client := &gortmplib.Client{URL: &url.URL{Scheme: "rtmp", Host: l.Addr().String(), Path: "/live/cam"}, Publish: true}
		err := client.Initialize(context.Background())
		if err == nil {
			w := &gortmplib.Writer{Conn: client, Tracks: tracks}
			err = errors.Join(w.Initialize(), write(w))
			// Closing with unread acknowledgements would reset the connection.
			_ = client.NetConn().(*net.TCPConn).CloseWrite()
			defer client.Close()
		}
		sent <- err
	}()
	conn, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	conn.SetDeadline(time.Now().Add(time.Minute))
	c, err := acceptRTMP(conn, conn)
	if err == nil {
		err = c.AcceptAction()
	}
	if err != nil {
		t.Fatal(err)
	}
	b := moq.NewBroadcast(moq.NewCache(0), nil)
	w, err := media.NewWriter(b)
	if err != nil {
		t.Fatal(err)
	}
	if err := c.receive(listening{w}, func() {}); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	if err := errors.Join(<-sent, w.Close()); err != nil {
		t.Fatal(err)
	}
	return b
}

// frames are those that a track keeps, by group.
func frames(t *testing.T, b *moq.Broadcast, track string) map[uint64][][]byte {
	t.Helper()
	s, err := b.Subscribe(moq.TrackKey{Name: track}, moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt}}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	all := make(map[uint64][][]byte)
	for {
		g, ok, err := s.NextGroup(t.Context())
		if err != nil || !ok {
			return all
		}
		for f, ok, err := g.ReadFrame(t.Context()); ok && err == nil; f, ok, err = g.ReadFrame(t.Context()) {
			all[g.Sequence()] = append(all[g.Sequence()], bytes.Clone(f.Payload))
		}
	}
}

// catalogs are the codecs by track in both catalogs, which must agree.
func catalogs(t *testing.T, b *moq.Broadcast) (hang []byte, names map[string]string) {
	t.Helper()
	for _, g := range frames(t, b, media.HangCatalog) { // the newest alone is kept
		hang = g[0]
	}
	var root struct {
		Video struct {
			Renditions map[string]struct{ Codec string }
		}
	}
	if err := json.Unmarshal(hang, &root); err != nil {
		t.Fatalf("%v in %s", err, hang)
	}
	names = make(map[string]string)
	for name, r := range root.Video.Renditions {
		names[name] = r.Codec
	}
	return hang, names
}

// TestNewerCodecs: AV1, VP9 and H.265 come by enhanced RTMP, are called by their right names, and can be decoded.
func TestNewerCodecs(t *testing.T) {
	ms := func(n int64) time.Duration { return time.Duration(n) * time.Millisecond }
	for _, tc := range []struct {
		name, codec string
		encoder     []string
		track       *gortmplib.Track // nil = H.265, which has parameters
		write       func(w *gortmplib.Writer, t *gortmplib.Track, at time.Duration, payload []byte) error
	}{
		{"AV1", "av01.0.00M.08", []string{"-c:v", "libsvtav1", "-preset", "12"}, &gortmplib.Track{Codec: new(codecs.AV1)}, func(w *gortmplib.Writer, t *gortmplib.Track, at time.Duration, payload []byte) error {
			var units av1.Bitstream
			return errors.Join(units.Unmarshal(payload), w.WriteAV1(t, at, units))
		}},
		{"VP9", "vp09.00.11.08", []string{"-c:v", "libvpx-vp9", "-deadline", "realtime", "-cpu-used", "8"}, &gortmplib.Track{Codec: new(codecs.VP9)}, func(w *gortmplib.Writer, t *gortmplib.Track, at time.Duration, payload []byte) error {
			return w.WriteVP9(t, at, payload)
		}},
		{"H.265", "hvc1.1.6.L60.90", []string{"-c:v", "libx265", "-preset", "ultrafast", "-x265-params", "log-level=error:bframes=0"}, nil, func(w *gortmplib.Writer, t *gortmplib.Track, at time.Duration, payload []byte) error {
			var units h264.AVCC // with the same length prefixes
			return errors.Join(units.Unmarshal(payload), w.WriteH265(t, at, at, units))
		}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			pictures := film(t, tc.encoder...)
			if tc.track == nil {
				var init fmp4.Init
				if err := init.Unmarshal(bytes.NewReader(pictures.track.Init)); err != nil {
					t.Fatal(err)
				}
				c := init.Tracks[0].Codec.(*mp4.H265)
				tc.track = &gortmplib.Track{Codec: &codecs.H265{VPS: c.VPS, SPS: c.SPS, PPS: c.PPS}}
			}
			b := overRTMP(t, []*gortmplib.Track{tc.track}, func(w *gortmplib.Writer) error {
				for i, s := range pictures.all {
					if err := tc.write(w, tc.track, ms(int64(100*i)), s.Payload); err != nil {
						return err
					}
				}
				return nil
			})
			catalog, names := catalogs(t, b)
			if len(names) != 1 || names["video"] != tc.codec {
				t.Errorf("the catalog has %v, want %s", names, tc.codec)
			}
			decode(t, b, catalog, len(pictures.all))
		})
	}
}

// decode records a broadcast and lets ffmpeg decode its pictures.
func decode(t *testing.T, b *moq.Broadcast, catalog []byte, want int) {
	t.Helper()
	inits, err := media.Playable(catalog)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	r, err := media.NewRecorder(&out, inits)
	if err != nil {
		t.Fatal(err)
	}
	groups := frames(t, b, "video")
	for n := range uint64(len(groups) + 1) {
		for _, f := range groups[n] {
			if err := r.Add(time.Now(), "video", f); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := r.End(time.Now(), "video"); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "out.mp4")
	if err := os.WriteFile(path, out.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	counted, err := exec.CommandContext(t.Context(), testtool.Find(t, "ffprobe", "apt-get install ffmpeg"), "-v", "error", "-count_frames", "-show_entries", "stream=nb_read_frames", "-of", "csv=p=0", path).CombinedOutput()
	var n int
	if json.Unmarshal(bytes.TrimSpace(counted), &n); err != nil || n != want {
		t.Errorf("ffprobe decodes %s, %v, want %d pictures", counted, err, want)
	}
}
