package media

import (
	"bytes"
	"encoding/binary"
	"slices"
)

// rewrite returns boxes in which the content of those at a path has been changed.
func rewrite(b []byte, path []string, change func(content []byte) []byte) (out []byte) {
	if len(path) == 0 {
		return change(b)
	}
	for name, content := range boxes(b) {
		if name == path[0] {
			content = rewrite(content, path[1:], change)
		}
		out = append(out, box(name, content)...)
	}
	return out
}

// rewriteVideoEntry changes the boxes in the only sample entry of a file.
func rewriteVideoEntry(file []byte, change func(inside []byte) []byte) []byte {
	return rewrite(file, []string{"moov", "trak", "mdia", "minf", "stbl", "stsd"}, func(stsd []byte) []byte {
		name, entry := string(stsd[12:16]), stsd[16:]
		return slices.Concat(stsd[:8], box(name, entry[:videoEntry], change(entry[videoEntry:])))
	})
}

// setFields overwrites fields of 32 bits in the boxes at a path.
func setFields(file []byte, path []string, offset int, values ...uint32) []byte {
	return rewrite(file, path, func(b []byte) []byte {
		b = bytes.Clone(b)
		for i, v := range values {
			binary.BigEndian.PutUint32(b[offset+4*i:], v)
		}
		return b
	})
}
