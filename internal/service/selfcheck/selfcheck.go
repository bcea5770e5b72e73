// Package selfcheck finds the conditions that any program can have: those of its certificates and tokens, and of its disk.
package selfcheck

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/moqmesh/moqmesh/internal/condition"
	"github.com/moqmesh/moqmesh/internal/diskspace"
	"github.com/moqmesh/moqmesh/internal/service/expiry"
	"github.com/moqmesh/moqmesh/internal/service/httpserve"
)

// Check checks one program. It is not safe for concurrent use.
type Check struct {
	// Credentials lists those in use now; nil = it has none.
	Credentials func() []expiry.Credential
	// Folder is one that the program writes to; "" = none. Holds says what it keeps there.
	Folder, Holds string

	disk diskspace.Watch
}

// FolderOf returns the folder of the first file that is named; "" = none is.
func FolderOf(files ...string) string {
	if file := cmp.Or(files...); file != "" {
		return filepath.Dir(file)
	}
	return ""
}

// Report returns what is wrong now. It is to be called every few seconds. "moqmesh up" reports on the certificate and the state
// folder that its programs share, so those leave both out.
func (c *Check) Report(now time.Time) (r condition.Report) {
	supervised := os.Getenv(httpserve.BehindFront) != ""
	if c.Credentials != nil {
		all := c.Credentials()
		if supervised {
			all = slices.DeleteFunc(all, func(c expiry.Credential) bool { return c.Server })
		}
		r = expiry.Report(now, all)
	}
	if c.Folder == "" || supervised {
		return r
	}
	space, err := diskspace.Of(c.Folder)
	if err != nil { // whoever writes there reports that
		return r
	}
	c.disk.Key = c.Holds
	return r.Join(c.disk.Report(now, space, 0))
}
