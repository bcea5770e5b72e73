package media

import (
	"bytes"
	"io"
	"slices"
	"testing"
	"time"

	"github.com/moqmesh/moqmesh/moq"
)

// seeds are tiny files, one for each set of ffmpeg's options.
func seeds(f *testing.F, options ...string) (files [][]byte) {
	args := "-f lavfi -i color=size=64x64:rate=25:d=0.12 -f lavfi -i anullsrc=r=48000:d=0.06"
	for i, o := range options {
		args += " " + o + " " + string(rune('a'+i))
	}
	dir := ffmpeg(f, args)
	for i := range options {
		files = append(files, load(f, dir, string(rune('a'+i))))
	}
	return files
}

const (
	seedH264 = "-c:v libx264 -bsf:v filter_units=remove_types=6 -c:a aac"
	seedH265 = "-c:v libx265 -x265-params log-level=error:info=0 -c:a libopus"
	seedAV1  = "-c:v libaom-av1 -cpu-used 8 -c:a flac -strict -2"
	seedVP9  = "-c:v libvpx-vp9 -c:a libmp3lame"
)

// bounded runs a source into a Writer. It may fail, but not panic or allocate out of proportion to its input.
func bounded(t *testing.T, size int, source func(to Sink) error) {
	w, err := NewWriter(moq.NewBroadcast(moq.NewCache(0), nil))
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	// In the worst case each byte is a sample, and gets a fragment.
	if n := allocated(func() { _ = source(&publishing{w, time.Unix(1_800_000_000, 0)}) }); n > 16<<20+uint64(size)<<14 {
		t.Errorf("%d bytes allocated for an input of %d", n, size)
	}
}

func FuzzMP4(f *testing.F) {
	for _, file := range seeds(f, seedH264+" -f mov", seedH264+" -f mp4 -frag_duration 1", seedH265+" -f mp4 -movflags cmaf", seedAV1+" -f mp4", seedVP9+" -f mp4") {
		f.Add(file, false)
		f.Add(file, true)
	}
	f.Fuzz(func(t *testing.T, file []byte, pipe bool) {
		var in io.Reader = bytes.NewReader(file)
		if pipe {
			in = io.MultiReader(in)
		}
		bounded(t, len(file), func(to Sink) error { return Read(in, to) })
	})
}

func FuzzTS(f *testing.F) {
	for _, file := range seeds(f, seedH264+" -f mpegts", seedH265+" -f mpegts") {
		f.Add(file)
	}
	f.Fuzz(func(t *testing.T, file []byte) {
		bounded(t, len(file), func(to Sink) error { return ReadTS(bytes.NewReader(file), to) })
	})
}

// FuzzTSTables starts behind the checksums, which FuzzTS does not get past.
func FuzzTSTables(f *testing.F) {
	f.Add([]byte("\x00\xb0\x0d\x00\x01\xc1\x00\x00\x00\x01\xf0\x00"),
		[]byte("\x02\xb0\x21\x00\x01\xc1\x00\x00\xe1\x00\xf0\x00\x1b\xe1\x00\xf0\x00\x06\xe1\x01\xf0\x0a\x05\x04Opus\x7f\x02\x80\x01"))
	f.Fuzz(func(_ *testing.T, pat, pmt []byte) {
		r := &tsReader{to: discard{}}
		r.association(pat)
		_ = r.programMap(pmt)
	})
}

func FuzzVideo(f *testing.F) {
	for i, file := range seeds(f, seedH264+" -f mp4", seedH265+" -f mp4", seedAV1+" -f mp4", seedVP9+" -f mp4") {
		c := collect(f, file)
		m, err := parseMovie(child(file, "moov"))
		if err != nil {
			f.Fatal(err)
		}
		frames := c.samples[c.tracks[0]]
		f.Add(uint8(i), slices.Concat(m.tracks[0].entries[0].inBand(), frames[0].Payload), frames[1].Payload, int64(3000))
	}
	f.Fuzz(func(t *testing.T, kind uint8, first, second []byte, step int64) {
		bounded(t, len(first)+len(second), func(to Sink) error {
			s, codec := NewLive(to).Add(), H264+VideoCodec(kind%4)
			s.SetVideo(codec)
			for i, frame := range [][]byte{first, second, first} {
				units, _ := codec.Split(frame)
				if err := s.WriteVideo(int64(i+1)*step, int64(i)*step, units); err != nil {
					return err
				}
			}
			return nil
		})
	})
}

func FuzzRecorder(f *testing.F) {
	b := publish(f, bytes.NewReader(transportStream(f, 1, 10)))
	inits, err := Playable(catalog(f, b))
	if err != nil {
		f.Fatal(err)
	}
	f.Add(catalog(f, b), inits["video"], groups(f, b, "video")[1][0])
	f.Fuzz(func(t *testing.T, catalog, init, frame []byte) {
		bounded(t, len(catalog)+len(init)+len(frame), func(Sink) error {
			r, err := NewRecorder(io.Discard, map[string][]byte{"video": init})
			if err != nil {
				return err
			}
			_ = r.Add(time.Time{}, "video", frame)
			inits, _ := Playable(catalog)
			if err := r.Change(inits); err != nil {
				return err
			}
			return r.Add(time.Time{}, "video", frame)
		})
	})
}
