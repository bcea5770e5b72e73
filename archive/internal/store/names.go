package store

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// The files beside the chunks. Their dot keeps them apart from the folders, whose names are escaped.
const (
	formatFile      = "archive.format"
	lockFile        = "archive.lock"
	withdrawalsFile = "archive.withdrawals"
	rulesFile       = "archive.rules"
	historyFile     = "archive.retention"
	bucketFile      = "archive.bucket"
	ownerFile       = "archive.owner"
	idFile          = "archive.id"
	changesFile     = "archive.changes"
	requestsFile    = "archive.requests"
	twinsFolder     = "archive.twins"
	resumeFile      = twinsFolder + "/resume.json"
	tombstoneFile   = "run.deleted"
	runFile         = "run.json"
	trackFile       = "track.json"
	indexFile       = "chunks.index"
	tempSuffix      = ".tmp"
)

// maxFolder bounds a folder's name: file systems take 255 bytes, and S3 takes 1,024 for a whole key.
const maxFolder = 200

// escape percent-encodes every byte but letters, digits, "_" and "-".
func escape(name string) string {
	var b strings.Builder
	for _, c := range []byte(name) {
		if 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || c == '_' || c == '-' {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, "%%%02X", c)
		}
	}
	return b.String()
}

// folder returns the folder of a broadcast or track. Different names get different folders, and none has a slash or a dot.
// A name that is too long keeps its beginning, and so its account, followed by its hash.
func folder(name string) string {
	escaped := escape(name)
	if name != "" && len(escaped) <= maxFolder {
		return escaped
	}
	sum := sha256.Sum256([]byte(name))
	hash := "~" + hex.EncodeToString(sum[:])
	return escaped[:min(len(escaped), maxFolder-len(hash))] + hash
}

// validFolder reports whether an archive may have made a folder of that name.
func validFolder(name string) bool {
	return name != "" && len(name) <= maxFolder && !strings.ContainsAny(name, "./\x00")
}
