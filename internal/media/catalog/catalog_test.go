package catalog

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

const (
	hang = `{"video":{"renditions":{"v":{"codec":"avc3","codedWidth":64},"far":{"broadcast":"../x"}}}}`
	msf  = `{"tracks":[{"name":"z","role":"audio","packaging":"loc","initRef":"a"},{"name":"v","width":64,"packaging":"cmaf","initData":"aQ=="}],
		"initDataList":[{"id":"a","type":"inline","data":"ZA=="}]}`
)

var updates = []struct{ track, first, next, want string }{
	{HangTrack, hang, `{}`, "v/legacy//64"},
	{HangTrack, hang, `{"video":{"renditions":{"v":{"codedWidth":null,"description":"64","container":{"kind":"loc"}}}}}`, "v/hang-loc/d/0"},
	{MSFTrack, `{"tracks":[{"name":"old","width":1}]}`, msf, "v/cmaf/i/64 z/loc/d/0"},
	{MSFTrack, msf, `{"deltaUpdate":true,"cloneTracks":[{"name":"a","parentName":"z"}],"removeTracks":[{"name":"v"}]}`, "z/loc/d/0 a/loc/d/0"},
	{MSFTrack, msf, `{"deltaUpdate":[{"op":"remove","tracks":[{"name":"z"}]},{"op":"update","tracks":[{"name":"v","width":32}]},
		{"op":"add","tracks":[{"name":"n","role":"audio","packaging":"cmaf","initRef":"b"}]}],"initDataList":[{"id":"b","data":"Yg=="}]}`, "v/cmaf/i/32 n/cmaf/b/0"},
}

func documents(track string, doc []byte) Documents {
	if track == HangTrack {
		return Documents{Hang: doc}
	}
	return Documents{MSF: doc}
}

func TestUpdates(t *testing.T) {
	for _, c := range updates {
		doc, err := Apply(c.track, []byte(c.first), 1, []byte(c.next), MaxSize)
		var got []string
		for _, r := range documents(c.track, doc).Renditions() {
			got = append(got, fmt.Sprintf("%s/%s/%s%s/%d", r.Name, r.Container, r.Init, r.Description, r.Width))
		}
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("after %s: %q, %v; want %q", c.next, got, err, c.want)
		}
	}
}

func TestRefusedFrames(t *testing.T) {
	large := `{"tracks":[{"name":"v","label":"` + strings.Repeat("x", MaxSize/16) + `"}]}`
	for _, frame := range []string{
		"", "null", "[]", "{", `{"a":"` + strings.Repeat("x", MaxSize) + `"}`,
		`{"deltaUpdate":[{"op":"swap","tracks":[{}]}]}`, `{"deltaUpdate":true,"cloneTracks":[{"parentName":"none"}]}`,
		`{"deltaUpdate":true,"cloneTracks":[` + strings.Repeat(`{"name":"c","parentName":"v"},`, 20) + `0]}`,
	} {
		if _, err := Apply(MSFTrack, []byte(large), 1, []byte(frame), MaxSize); err == nil {
			t.Errorf("%.60q is taken for a catalog", frame)
		}
	}
}

func FuzzApply(f *testing.F) {
	for _, c := range updates {
		f.Add([]byte(c.first), []byte(c.next))
	}
	f.Fuzz(func(t *testing.T, first, next []byte) {
		for _, track := range []string{HangTrack, MSFTrack} {
			doc, _ := Apply(track, nil, 0, first, MaxSize)
			doc, err := Apply(track, doc, 1, next, MaxSize)
			if err == nil && !json.Valid(doc) {
				t.Errorf("got %s", doc)
			}
			documents(track, doc).Renditions()
			documents(track, doc).References()
		}
	})
}
