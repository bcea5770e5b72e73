package testfleet

import (
	"testing"

	"github.com/moqmesh/moqmesh/internal/test/tests3"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// Site is an origin with the services that would share its machine.
type Site struct {
	Origin               *Relay
	Ingest, Archive, HLS *Part
	Prefix               string // of its archive in the bucket
}

// Parts returns the origin, and then the services.
func (s Site) Parts() []*Part { return []*Part{s.Origin.Part, s.Ingest, s.Archive, s.HLS} }

// AddTwinSites configures a site at each of two origins. Their archives are twins in a bucket.
func (f *Fleet) AddTwinSites(t *testing.T, bucket *tests3.Server, origins [2]*Relay) (sites [2]Site) {
	prefixes := [2]string{"first", "first/server.2"}
	for i, origin := range origins {
		s := Site{Origin: origin, Prefix: prefixes[i], Ingest: f.AddIngest(t, origin.ID()+"-ingest")}
		s.Archive = f.newPart(t, plan.ArchivePart, origin.ID()+"-archive")
		s.Archive.settings = f.plan.Archive(s.Archive.service("http"))
		s.Archive.Set(Settings{
			"folder": f.Folder.Path(s.Archive.name), "retention.min_free": 0,
			"s3.url": bucket.URL(s.Prefix), "s3.twins": []string{bucket.URL(prefixes[0]), bucket.URL(prefixes[1])},
			"s3.access_key": tests3.AccessKey, "s3.secret_key": tests3.SecretKey,
		})
		s.HLS = f.newPart(t, plan.HLSPart, origin.ID()+"-hls")
		s.HLS.settings = f.plan.HLS(s.HLS.service("http"), s.Archive.service("http"))
		for _, p := range []*Part{s.Archive, s.HLS} {
			p.Set(Settings{"member.id": p.name, "auth.scope_file": f.Folder.Path(state.ScopeFile(p.name)), "session_log.file": f.plan.UsageLog(p.name)})
		}
		for _, p := range s.Parts()[1:] {
			p.Set(Settings{"connect.urls": []string{origin.PublicURL(), origins[1-i].PublicURL()}})
		}
		sites[i] = s
	}
	return sites
}
