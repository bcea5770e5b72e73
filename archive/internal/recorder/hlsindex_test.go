package recorder

import (
	"testing"

	"github.com/moqmesh/moqmesh/archive/internal/store"
	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/internal/media/hlsindex"
)

func TestRenditionsOutlastThePublishersCatalog(t *testing.T) {
	var x hlsIndex
	for _, names := range [][]string{{"video", "audio"}, {"audio"}, nil} {
		var c hlsindex.Catalog
		for _, name := range names {
			c.Renditions = append(c.Renditions, hlsindex.Rendition{Track: hlsindex.Track{Name: name}, HLS: &hlsindex.Field{Name: name}})
		}
		x.update(c)
		if hang := x.extend(nil, map[string]store.Format{}); len(catalog.Fields(hang).List(hlsindex.DescribedSection)) != 2 {
			t.Errorf("after a catalog with %q: %s", names, hang)
		}
	}
}
