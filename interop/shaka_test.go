package interop

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os/exec"
	"testing"
	"time"

	model "github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/wire/lite"
	"github.com/moqmesh/moqmesh/moq/wire/protocol"
)

// shakaCells have Shaka Player show a broadcast with an MSF catalog, in the draft of MoQ Transport
// that it takes by itself, 16, and in the other one that it speaks.
func shakaCells(t *testing.T, r *relay, b *browser) {
	name := unique("shaka")
	publishMSF(t, r, name, newMSF(t))
	playInShaka(t, r, b, name)
}

// TestLongShaka: Shaka Player plays what "moqmesh publish --media" publishes, twenty times running.
func TestLongShaka(t *testing.T) {
	if !long {
		t.Skip("takes minutes: make long")
	}
	b, r, name := startBrowser(t), startRelay(t, relayConfig{}), unique("shaka")+".hang"
	publishFilm(t, r, name, encodedFilm(t)("-f", "mpegts", "-"))
	for range 20 {
		playInShaka(t, r, b, name)
	}
}

func playInShaka(t *testing.T, r *relay, b *browser, name string) {
	r.awaitAnnounced(t, name)
	for _, version := range []string{"auto", "draft-14"} {
		t.Run(version, func(t *testing.T) {
			p := b.open(t, "shaka", map[string]string{"url": r.url("https"), "http": r.url("http"), "name": name, "version": version})
			defer func() {
				if t.Failed() {
					var state any
					p.evaluate(t, "window.state()", &state)
					t.Log(state)
				}
			}()
			p.wait(t, "window.failure || window.frames() >= 50", 30*time.Second, nil)
			var state struct {
				Failure string `json:"failure"`
			}
			if p.evaluate(t, "window.state()", &state); state.Failure != "" {
				t.Error(state.Failure)
			}
			p.screenshot(t, "shaka")
		})
	}
}

const (
	msfGroup = 400 * time.Millisecond // from one key frame to the next
	msfRate  = 25                     // frames a second
)

// msf is a video as the MoQ Streaming Format has it: a catalog, and fragments of MP4 that begin with
// a key frame.
type msf struct {
	catalog   []byte
	fragments [][]byte
}

func newMSF(t *testing.T) (m msf) {
	t.Helper()
	file := run(t, "ffmpeg", time.Minute, exec.Command(tool(t, "ffmpeg"), "-loglevel", "error",
		"-f", "lavfi", "-i", fmt.Sprintf("testsrc=size=320x240:rate=%d", msfRate), "-t", "90",
		"-c:v", "libx264", "-preset", "ultrafast", "-tune", "zerolatency", "-profile:v", "baseline", "-pix_fmt", "yuv420p",
		"-g", fmt.Sprint(int(msfGroup.Seconds()*msfRate)), "-video_track_timescale", "90000",
		"-movflags", "cmaf+frag_keyframe", "-f", "mp4", "-"))
	var header, fragment []byte
	for len(file) >= 8 {
		size := binary.BigEndian.Uint32(file)
		if size < 8 || int(size) > len(file) {
			t.Fatalf("a box of %d bytes, with %d left", size, len(file))
		}
		box, kind := file[:size], string(file[4:8])
		file = file[size:]
		switch kind {
		case "ftyp", "moov":
			header = append(header, box...)
		case "moof":
			fragment = box
		case "mdat":
			m.fragments = append(m.fragments, append(fragment[:len(fragment):len(fragment)], box...))
		}
	}
	_, codec, ok := bytes.Cut(header, []byte("avcC"))
	if !ok || len(m.fragments) < 10 {
		t.Fatalf("%d fragments, H.264: %v", len(m.fragments), ok)
	}
	catalog, err := json.Marshal(map[string]any{"version": 1, "tracks": []any{map[string]any{
		"name": "video", "packaging": "cmaf", "isLive": true, "role": "video", "renderGroup": 1, "altGroup": 1,
		"codec": fmt.Sprintf("avc1.%x", codec[1:4]), "width": 320, "height": 240, "framerate": msfRate,
		"bitrate": 500_000, "timescale": 90_000, "initData": header,
	}}})
	if err != nil {
		t.Fatal(err)
	}
	m.catalog = catalog
	return m
}

// publishMSF publishes the video in real time, until the test ends. The catalog comes again with each
// group, since Shaka Player may miss the first object of a track.
func publishMSF(t *testing.T, r *relay, name string, m msf) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	origin := connectOurs(t, ctx, r, r.url("moqt"), protocol.Versions{Lite: []lite.Version{lite.V05}}, lite.RolePublisher)
	b := model.NewBroadcast(origin.Cache(), nil)
	create := func(track string) *model.TrackWriter {
		w, err := b.Create(track, model.TrackInfo{MaxAge: 10 * time.Second, Timescale: 1000})
		if err != nil {
			t.Fatal(err)
		}
		return w
	}
	catalog, video := create("catalog"), create("video")
	origin.Publish(name, b)
	done := make(chan struct{})
	t.Cleanup(func() { stop(); <-done })
	go func() {
		defer close(done)
		next := time.NewTicker(msfGroup)
		defer next.Stop()
		for i, fragment := range m.fragments {
			at := uint64(i) * uint64(msfGroup.Milliseconds())
			catalog.WriteGroup(uint64(i), model.Frame{Timestamp: at, Payload: m.catalog})
			video.WriteGroup(uint64(i), model.Frame{Timestamp: at, Payload: fragment})
			select {
			case <-next.C:
			case <-ctx.Done():
				return
			}
		}
	}()
}
