// Package scopefile keeps the scope file that the control API has sent on disk, for a relay or a service to read.
package scopefile

import (
	"bytes"
	"fmt"
	"os"

	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/token"
)

// Keeper writes one scope file. It is not safe for concurrent use.
type Keeper struct {
	Path string

	content []byte           // what was last written or found; nil = nothing yet
	parsed  *token.ScopeFile // of content
	checked os.FileInfo      // the file when it was last found to have content; nil = never
}

// Recall returns what an earlier process has written, and its revision; nil = there is no valid file.
func (k *Keeper) Recall() (content []byte, rev uint64) {
	content, err := os.ReadFile(k.Path)
	if err != nil {
		return nil, 0
	}
	parsed, err := token.ParseScopeFile(content)
	if err != nil {
		return nil, 0
	}
	k.content, k.parsed = content, parsed
	return content, parsed.Rev
}

// Keep writes content, unless the file has it. Calling it again mends a file that was deleted or damaged.
func (k *Keeper) Keep(content []byte) error {
	if bytes.Equal(content, k.content) && k.stands() {
		return nil
	}
	parsed, err := token.ParseScopeFile(content)
	if err != nil { // its reader would refuse it
		return fmt.Errorf("the API sent none: %w", err)
	}
	// The group may read, since a relay may run as another user than its agent.
	if err := fsutil.WriteFile(k.Path, content, fsutil.Options{Mode: 0o640, Preserve: true}); err != nil {
		return err
	}
	k.content, k.parsed, k.checked = content, parsed, nil
	return nil
}

// stands reports whether the file has the content. It is read again only if it has changed.
func (k *Keeper) stands() bool {
	info, err := os.Stat(k.Path)
	if err != nil {
		return false
	}
	if was := k.checked; was != nil && os.SameFile(was, info) && was.Size() == info.Size() && was.ModTime().Equal(info.ModTime()) {
		return true
	}
	content, err := os.ReadFile(k.Path)
	if err != nil || !bytes.Equal(content, k.content) {
		return false
	}
	k.checked = info
	return true
}

// HasAccounts reports whether the file names any account.
func (k *Keeper) HasAccounts() bool { return k.parsed != nil && len(k.parsed.Scopes) > 0 }
