package playlist

import (
	"strings"
	"testing"

	"github.com/moqmesh/moqmesh/internal/media/cea608"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

func TestIndexDeclaresCaptions(t *testing.T) {
	variant := func(name string, captions cea608.Channels) Variant {
		return Variant{Rendition: hlsindex.Rendition{Track: hlsindex.Track{Video: true}, HLS: &hlsindex.Field{Name: name}, Captions: captions}}
	}
	got := string(Index{Variants: []Variant{variant("a", cea608.Channels{0: "und", 2: "spa\"\n"}), variant("b", cea608.Channels{})}}.Bytes())
	for _, want := range []string{
		`#EXT-X-MEDIA:TYPE=CLOSED-CAPTIONS,GROUP-ID="cc",NAME="CC1",LANGUAGE="und",AUTOSELECT=YES,INSTREAM-ID="CC1"` + "\n",
		`NAME="CC3",LANGUAGE="spa",AUTOSELECT=YES,INSTREAM-ID="CC3"` + "\n", `,CLOSED-CAPTIONS="cc"` + "\na/", "=SDR\nb/",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from\n%s", want, got)
		}
	}
}
