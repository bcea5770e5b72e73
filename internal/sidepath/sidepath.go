// Package sidepath names the broadcasts that services publish beside another one, their source.
//
// Each has a hidden path below its source. Readers add its tracks to those of the source while that path is announced, so
// the source does not depend on the service. Whoever may read the source may read them.
package sidepath

import "strings"

// Kind is the last segment of such a path.
type Kind string

const (
	// Renditions are published by a transcoder.
	Renditions Kind = ".transcode.hang"
	// Thumbnail is published by a transcoder too.
	Thumbnail Kind = ".thumbnail.hang"
	// Events are the timed events that the control API publishes.
	Events Kind = ".events.hang"
)

// Path returns where this kind is published for a source.
func (k Kind) Path(source string) string {
	if source == "" {
		return string(k)
	}
	return source + "/" + string(k)
}

// Within reports whether a path has the segment k.
func (k Kind) Within(path string) bool {
	return strings.Contains(path, string(k)) && strings.Contains("/"+path+"/", "/"+string(k)+"/")
}

// Source undoes [Kind.Path]. Any other path is returned as it is, with ok false.
func Source(path string) (source string, ok bool) {
	slash := strings.LastIndexByte(path, '/')
	if last := Kind(path[slash+1:]); last != Renditions && last != Thumbnail && last != Events {
		return path, false
	}
	return path[:max(slash, 0)], true
}

// Within reports whether a path has the segment of any kind.
func Within(path string) bool { return Reserved(path) != "" || Events.Within(path) }

// Reserved returns the segment of a path that only transcoders may publish; "" = it has none.
func Reserved(path string) Kind {
	switch {
	case Renditions.Within(path):
		return Renditions
	case Thumbnail.Within(path):
		return Thumbnail
	}
	return ""
}
