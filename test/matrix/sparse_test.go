//go:build e2e

package matrix

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/internal/test/testnumbers"
	"github.com/moqmesh/moqmesh/internal/test/testproc"
	"github.com/moqmesh/moqmesh/media"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
	"github.com/moqmesh/moqmesh/moq/transport"
)

// sparseEvents are those that do not depend on what only our publishers write.
var sparseEvents = []string{"nothing", "audio holes", "new format"}

// sparseWay is a publisher that leaves out group numbers. Like that of moq-dev/moq, it has short groups of audio and no HLS index.
func sparseWay(seed int) way {
	numbers := testnumbers.SparseOf(seed)
	send := func(t *testing.T, b *broadcast, k take) { sendRenumbered(t, b, k, numbers) }
	return way{name: strings.ReplaceAll(numbers.String(), " ", "-"), send: send, endsRun: true, sparse: true}
}

// TestSparseRecordingOfARelease reads what the relay and the archive of 0.5.0 have recorded of sparseWay(1) and the first event. Its
// manifests have the first three holes of each track as gaps, and its index has a segment for each group.
func TestSparseRecordingOfARelease(t *testing.T) {
	w := sparseWay(1)
	w.send = func(t *testing.T, b *broadcast, _ take) { b.pace(t, nil, nil) }
	b := newBroadcast(t, w, events[0])
	b.stored = "testdata/by-time-433857a"
	recorded := slices.DeleteFunc(slices.Clone(ffmpegReaders), func(r reader) bool {
		return r.output != rewind && r.output != recordedHLS && r.output != clip
	})
	play(t, []*broadcast{b}, recorded)
}

// renumberer is a [media.Sink] that publishes a copy of what its writer makes.
type renumberer struct {
	t        *testing.T
	writer   *media.Writer
	from, to *moq.Broadcast
	numbers  testnumbers.Numbering
	copying  sync.WaitGroup

	mu     sync.Mutex // holds a catalog back until its tracks are there
	copied map[string]bool
}

func sendRenumbered(t *testing.T, b *broadcast, k take, numbers testnumbers.Numbering) {
	r := &renumberer{t: t, from: moq.NewBroadcast(moq.NewCache(0), nil), numbers: numbers, copied: make(map[string]bool)}
	var err error
	r.writer, err = media.NewWriter(r.from)
	must(t, err)
	prepare := func(to *moq.Broadcast) error {
		r.to = to
		return r.copyTrack(media.HangCatalog)
	}
	opts := &client.Options{TLS: transport.Pinned(nil, b.site.relay.Fingerprint), Prepare: prepare}
	ctx, hangUp := context.WithCancel(t.Context())
	defer hangUp()
	p, err := client.Publish(ctx, b.site.relay.URL("moqt"), b.name, opts)
	must(t, err)
	out, in := testproc.Pipe(t)
	read := make(chan error, 1)
	go func() { read <- media.ReadTS(out, r) }()
	video, audio := k.tsCodecs()
	b.pace(t, k, muxTS(t, in, video, audio))
	must(t, in.Close())
	must(t, <-read)
	must(t, r.writer.Close())
	r.copying.Wait()
	must(t, p.Close())
}

func (r *renumberer) Sample(t *media.Track, s media.Sample) error {
	return r.writer.Sample(time.Now(), t, s)
}

func (r *renumberer) Tracks(all []*media.Track) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.writer.Tracks(time.Now(), all)
	var names []string
	r.from.WatchTracks(func(key moq.TrackKey) { names = append(names, key.Name) })()
	for _, name := range names {
		if isMedia := strings.HasPrefix(name, "video") || strings.HasPrefix(name, "audio"); err == nil && isMedia && !strings.HasSuffix(name, ".hls") {
			err = r.copyTrack(name)
		}
	}
	return err
}

// copyTrack begins the copy of a track, unless there is one.
func (r *renumberer) copyTrack(name string) error {
	if r.copied[name] {
		return nil
	}
	r.copied[name] = true
	sub, err := r.from.Subscribe(moq.TrackKey{Name: name}, moq.SubscribeOptions{MaxAge: moq.Unlimited, Start: moq.Start{Kind: moq.StartAt}}, nil)
	if err != nil {
		return err
	}
	info, err := sub.Track().Info(r.t.Context())
	if err != nil {
		return err
	}
	w, err := r.to.Create(name, info)
	if err == nil {
		r.copying.Go(func() {
			defer sub.Close()
			if err := r.copyGroups(sub, w); err != nil {
				r.t.Errorf("copy %s: %v", name, err)
			}
		})
	}
	return err
}

func (r *renumberer) copyGroups(sub *moq.Subscription, w *moq.TrackWriter) error {
	const audioGroup = 5 // frames
	name, groups := w.Key().Name, uint64(0)
	defer w.Finish()
	for {
		in, ok, err := sub.NextGroup(r.t.Context())
		if !ok {
			return err
		}
		var out *moq.GroupWriter
		for n := 1; ; n++ {
			f, more, err := in.ReadFrame(r.t.Context())
			if name == media.HangCatalog && errors.Is(err, moq.ErrExpired) { // a newer version follows
				more, err = false, nil
			}
			if more && name == media.HangCatalog {
				f.Payload, err = r.foreign(f.Payload)
			}
			if more && err == nil && out == nil {
				out, err = w.Group(r.numbers.Declare(w, groups))
				groups++
			}
			if more && err == nil {
				err = out.WriteFrame(f)
			}
			if err == nil && out != nil && (!more || strings.HasPrefix(name, "audio") && n%audioGroup == 0) {
				out, err = nil, out.Close()
			}
			if err != nil {
				return err
			}
			if !more {
				break
			}
		}
	}
}

// foreign takes out of a catalog what only our publishers write.
func (r *renumberer) foreign(catalog []byte) ([]byte, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var root struct {
		Video, Audio *struct {
			Renditions map[string]map[string]any `json:"renditions"`
		}
	}
	if err := json.Unmarshal(catalog, &root); err != nil {
		return nil, err
	}
	for _, renditions := range []map[string]map[string]any{root.Video.Renditions, root.Audio.Renditions} {
		for _, rendition := range renditions {
			delete(rendition, "hls")
		}
	}
	return json.Marshal(map[string]any{"video": root.Video, "audio": root.Audio})
}

// checkNumbers demands that nothing has taken an unused number for a loss.
func (b *broadcast) checkNumbers(t *testing.T) {
	b.awaitRecording(t)
	if status, list := get(t.Context(), "http://"+b.site.archive+"/recordings/"+b.name); status != http.StatusOK || strings.Contains(string(list), `"gaps"`) {
		t.Errorf("the archive lists %s", list)
	}
	if _, log := b.report(t); strings.Contains(log, "missing") {
		t.Errorf("the log reports a loss:\n%s", log)
	}
}
