package recorder

import (
	"github.com/moqmesh/moqmesh/archive/internal/catalog"
	"github.com/moqmesh/moqmesh/archive/internal/store"
)

// This file keeps data tracks from deciding anything about a run with media. They can be silent, end or stay open at
// any time.

// incidental reports whether a track is a data track beside other tracks.
func (r *recording) incidental(name string) bool {
	format, listed := r.formats[name]
	if t := r.target.Track(name); t != nil && !listed {
		format = t.Format()
	}
	return catalog.IsData(format) && !catalog.OnlyData(r.formats)
}

// supersedes reports whether a replay is to have a new version of a catalog. The last one may have no media, to say
// goodbye.
func supersedes(news catalogNews, kept store.Catalogs) bool {
	tracks := catalog.Tracks(news.with(store.Catalogs{}))
	return len(tracks) > 0 && (!catalog.OnlyData(tracks) || catalog.OnlyData(catalog.Tracks(kept)))
}

// admitWhole has all groups of a data track recorded that was listed during the recording, also if that began late.
func (r *recording) admitWhole(name string) {
	p := r.target.Provenance()
	if _, known := p.Floors[name]; known || p.Resumed == 0 || r.target.Track(name) != nil {
		return
	}
	_ = r.target.EditProvenance(func(p *store.Provenance) { p.Floors[name] = 0 }) // the store logs its errors
}
