package httpgate

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/relay/auth"
	"github.com/moqmesh/moqmesh/relay/conf"
	"github.com/moqmesh/moqmesh/token"
)

// Auth is the table "auth" of a program's settings. Its keys mean what they mean at a relay.
type Auth struct {
	Key        string     `key:"key" secret:"url" help:"file or URL of the JWK, or set of them, that verifies tokens"`
	KeyDir     string     `key:"key_dir" secret:"url" help:"directory or URL of keys; a token's kid names the file KID.jwk"`
	Public     conf.Rules `key:"public" help:"patterns that everybody may watch, such as \"anon/**\""`
	RequireExp bool       `key:"require_exp" help:"refuse tokens that never expire"`
	Prefixes   bool       `key:"prefixes" help:"let a path without a wildcard in tokens and scopes of keys include everything below it; set it as at the relay"`
	ScopeFile  string     `key:"scope_file" help:"file of accounts, signing keys and closed tokens that the agent of a control API writes; reloaded when it changes"`

	managed bool
}

// Managed returns the settings of a program that writes the scope file itself, if on. That file may be missing or damaged.
func (a Auth) Managed(on bool) Auth {
	a.managed = on
	return a
}

// SessionLog is the table "session_log" of a program's settings.
type SessionLog struct {
	File      string       `key:"file" help:"log of what clients have read, which 'moqmesh-meter --session-log-file' (or --log) uploads; not the file of a relay; empty = none"`
	MaxSize   config.Bytes `key:"max_size" help:"size at which the log is renamed to FILE.1 and a new one begins; at least 64KiB"`
	Keep      int          `key:"keep" help:"how many full logs to keep"`
	Addresses bool         `key:"addresses" help:"include the IP addresses of clients"`
}

// DefaultSessionLog is the table when no source says anything.
var DefaultSessionLog = SessionLog{MaxSize: 64 << 20, Keep: 5}

// Empty reports whether the settings let nobody in.
func (a Auth) Empty() bool {
	return a.Key == "" && a.KeyDir == "" && a.ScopeFile == "" && len(a.Public) == 0
}

func (a Auth) access(scopes func() *token.ScopeFile) auth.Config {
	c := auth.Config{Key: a.Key, KeyDir: a.KeyDir, Public: a.Public, RequireExp: a.RequireExp, Prefixes: a.Prefixes, BesideRelay: true}
	if a.ScopeFile != "" {
		c.ScopeFile = scopes
	}
	return c
}

// Validate reports everything that is wrong with a. It reads no files. Empty settings are valid.
func (a Auth) Validate() (found config.Problems) {
	if a.Empty() {
		return nil
	}
	for _, f := range a.access(func() *token.ScopeFile { return nil }).Check() {
		found = append(found, config.Problem{Key: f.Key, Text: f.Err.Error()})
	}
	return found
}

// CheckFiles reads the files that valid settings name, and reports those that cannot be used.
func (a Auth) CheckFiles(ctx context.Context) (found config.Problems) {
	log := slog.New(slog.DiscardHandler)
	_, err := New(ctx, Auth{ScopeFile: a.ScopeFile, managed: a.managed}, SessionLog{}, log)
	found.Add("auth.scope_file", cmp.Or(errors.Unwrap(err), err)) // without the key, which New puts in front
	_, err = New(ctx, Auth{Key: a.Key, KeyDir: a.KeyDir}, SessionLog{}, log)
	found.Add("", err)
	return found
}

// CheckFiles reports a missing folder.
func (l SessionLog) CheckFiles() (found config.Problems) {
	_, err := os.Stat(filepath.Dir(l.File))
	found.Add("session_log.file", err)
	return found
}

// Validate reports everything that is wrong with l.
func (l SessionLog) Validate() (found config.Problems) {
	if l.File != "" && l.MaxSize < 64<<10 {
		found = append(found, config.Problem{Key: "session_log.max_size", Text: "want at least 64KiB"})
	}
	if l.Keep < 0 {
		found = append(found, config.Problem{Key: "session_log.keep", Text: "want 0 or more"})
	}
	return found
}
