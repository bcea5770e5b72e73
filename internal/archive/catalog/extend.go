package catalog

import "encoding/json"

// Extend returns a hang catalog in which a rendition of a section has a further field. If there is no such rendition, the catalog
// stays as it is.
func Extend(hang json.RawMessage, section, rendition, field string, value any) json.RawMessage {
	root := parse(hang)
	inner := parse(root[section])
	renditions := parse(inner["renditions"])
	fields := parse(renditions[rendition])
	if fields == nil {
		return hang
	}
	fields[field] = encode(value)
	renditions[rendition] = encode(fields)
	inner["renditions"] = encode(renditions)
	root[section] = encode(inner)
	return encode(root)
}
