package catalog

import (
	"encoding/json"
	"maps"

	"github.com/moqmesh/moqmesh/internal/media/catalog"
)

// Extend returns a hang catalog in which a rendition of a section has a further field. If there is no such rendition, the catalog
// stays as it is.
func Extend(hang json.RawMessage, section, rendition, field string, value any) json.RawMessage {
	root := catalog.Fields(hang)
	inner := catalog.Fields(root[section])
	renditions := catalog.Fields(inner["renditions"])
	fields := catalog.Fields(renditions[rendition])
	if fields == nil {
		return hang
	}
	fields[field] = catalog.Encode(value)
	renditions[rendition] = catalog.Encode(fields)
	inner["renditions"] = catalog.Encode(renditions)
	root[section] = catalog.Encode(inner)
	return catalog.Encode(root)
}

// WithSection returns a hang catalog, which can be nil, with a further member; a nil value removes it.
func WithSection[T any](hang json.RawMessage, name string, value []T) json.RawMessage {
	root := catalog.Object{}
	maps.Copy(root, catalog.Fields(hang))
	if root[name] = catalog.Encode(value); value == nil {
		delete(root, name)
	}
	return catalog.Encode(root)
}
