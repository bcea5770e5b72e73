package feed

import (
	"fmt"
	"path"
	"strings"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
	"github.com/moqmesh/moqmesh/moq"
	"github.com/moqmesh/moqmesh/moq/client"
)

// Location is where a broadcast is announced. With it, a Source also lists and reads the renditions whose field "broadcast" refers
// to another one. Whoever passes their media on must check the viewer's right to the broadcast that [Referenced] returns.
type Location struct {
	Origin *moq.Origin
	Path   string
}

// separator precedes both the path and the track in the name that such a rendition gets.
const separator = "\x00"

// Referenced returns the other broadcast that has a track, and the track's name there.
func Referenced(name string) (broadcast, track string, ok bool) {
	if rest, ok := strings.CutPrefix(name, separator); ok {
		return strings.Cut(rest, separator)
	}
	return "", "", false
}

// mayRefer keeps references away from recordings and other hidden names, and within their account, which pays for the traffic.
func (l *Location) mayRefer(to string) bool {
	account, _, nested := strings.Cut(l.Path, "/")
	return to == path.Clean(to) && !path.IsAbs(to) && !client.Hidden(to) && (!nested || strings.HasPrefix(to+"/", account+"/"))
}

// renditions returns those of a catalog that are in other broadcasts. hang resolves a reference as a relative URL.
func (l *Location) renditions(docs catalog.Documents) (all []catalog.Rendition, skipped error) {
	for _, r := range docs.External() {
		to := path.Join(path.Dir(l.Path), r.Broadcast)
		if !l.mayRefer(to) || strings.Contains(to, separator) {
			skipped = fmt.Errorf("track %.80q: the broadcast %.80q is hidden or outside the account", r.Name, r.Broadcast)
			continue
		}
		r.Name, r.HLS = separator+to+separator+r.Name, nil
		all = append(all, r)
	}
	return all, skipped
}

// locate returns where a track is.
func (s Source) locate(name string) (*moq.Broadcast, moq.TrackKey, error) {
	broadcast, track, ok := Referenced(name)
	if !ok || s.Location == nil || !s.Location.mayRefer(broadcast) {
		return s.Broadcast, s.key(name), nil
	}
	b, suffix, err := s.Location.Origin.Find(broadcast, moq.Reader{})
	if err == nil && suffix != "" { // a parent, such as the referring broadcast, must not answer for it
		err = moq.ErrUnroutable
	}
	return b, moq.TrackKey{Name: track}, err
}
