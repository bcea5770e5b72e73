package server

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"io"
	"math"
	"testing"
	"testing/synctest"
	"time"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// The encoder changes its size within a run, and returns with the first size as another run.
func TestDownloadHasEveryFile(t *testing.T) {
	small, large := newFilm(t, "64x36"), newFilm(t, "96x54")
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t)
		first := r.studio("cam")
		first.play(small, 1, nil)
		first.play(large, 1, nil)
		first.end()
		second := r.studio("cam")
		second.play(small, 1, nil)
		second.end()
		time.Sleep(10 * time.Second)

		var list apitypes.ClipFiles
		check(t, json.Unmarshal(r.call("GET", "/clip/cam?list=1").Body.Bytes(), &list))
		all := r.call("GET", "/clip/cam?download=1").Body.Bytes()
		zipped, err := zip.NewReader(bytes.NewReader(all), int64(len(all)))
		check(t, err)
		if len(list.Files) != 3 || len(zipped.File) != 3 {
			t.Fatalf("the ZIP file has %d files, and the list %+v; want 3", len(zipped.File), list)
		}
		for i, f := range list.Files {
			entry, err := zipped.File[i].Open()
			check(t, err)
			want, err := io.ReadAll(entry)
			check(t, err)
			played := r.save("/clip/cam" + f.URL)
			if !bytes.Equal(played.Body.Bytes(), want) || !bytes.Equal(r.call("GET", "/clip/cam"+f.Download).Body.Bytes(), want) || f.Bytes != int64(len(want)) {
				t.Errorf("%+v is not what the ZIP file has", f)
			}
			if frames := len(played.pictures(t, "warning")); frames < 78 || math.Abs(f.From-8*float64(i)) > 0.3 {
				t.Errorf("%+v has %d frames", f, frames)
			}
		}
		if got := r.call("GET", "/clip/cam?download=1&to=5").Header().Get("Content-Type"); got != "video/mp4" {
			t.Errorf("a span in one format is sent as %s", got)
		}
	})
}
