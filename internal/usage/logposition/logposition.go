// Package logposition says how far a session log has been uploaded, as its offset file does.
package logposition

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"io"

	"github.com/moqmesh/moqmesh/relay/sessionlog"
)

// Position is how far a session log has been read. Log files are rotated, so a file is identified by its first line,
// which contains a unique id.
type Position struct {
	File   string `json:"file"`   // the file's [Identity]; "" = nothing read yet
	Offset int64  `json:"offset"` // in bytes, at the end of a line
}

// Identity returns the hash of a file's first line; "" = the line is incomplete.
func Identity(f io.ReaderAt) string {
	head := make([]byte, sessionlog.MaxLine)
	n, err := f.ReadAt(head, 0)
	line, _, whole := bytes.Cut(head[:n], []byte("\n"))
	if err != nil && err != io.EOF || !whole && n < len(head) {
		return ""
	}
	sum := sha256.Sum256(line)
	return hex.EncodeToString(sum[:16])
}
