// Package state is the folder in which "moqmesh up" and "moqmesh join" keep everything. docs/reference/up.md has its
// format.
package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/text"
)

// Format is the newest format of a folder.
const Format = 1

// Variable names the folder in place of the flag --state.
const Variable = "MOQMESH_UP_STATE"

// The files in a folder. Those below run are written again at each start.
const (
	RecordFile   = "state.json"
	SettingsFile = "up.toml"
	Store        = "control.db"
	OperatorKey  = "secrets/operator.key"
	MeterKey     = "secrets/meter.key"
	AdminKey     = "secrets/admin.key"
	MemberKey    = "secrets/member.key"
	ClusterKey   = "secrets/cluster.jwk"
	PeerCache    = "cache/peers.json"
	SharedView   = "cache/servers.json"
	APIAddress   = "run/api.url"
	PublicKey    = "run/cluster.jwk"
	ClusterToken = "run/cluster.jwt"
	Certificate  = "run/certificate.pem"
	// Restoring exists from the first to the last step of a restore.
	Restoring = "restore.incomplete"
)

// ScopeFile returns the scope file of a part.
func ScopeFile(part string) string { return "cache/" + part + "-scope.json" }

// IsScopeFile reports whether a name is that of some part's scope file.
func IsScopeFile(name string) bool {
	matched, _ := path.Match(ScopeFile("*"), name) // the pattern is well-formed
	return matched
}

// Folder is the absolute path of a state folder.
type Folder string

// Find returns the named folder or, for "", the default of this user.
func Find(name string) (Folder, error) {
	switch xdg := os.Getenv("XDG_STATE_HOME"); {
	case name != "":
	case os.Getenv(Variable) != "":
		name = config.Unwrap(os.Getenv(Variable))
	case runtime.GOOS == "linux" && os.Geteuid() == 0:
		name = "/var/lib/moqmesh-up"
	case filepath.IsAbs(xdg):
		name = filepath.Join(xdg, "moqmesh")
	default:
		home, err := os.UserHomeDir()
		if err != nil {
			return "", fmt.Errorf("%w: name a folder with --state", err)
		}
		name = filepath.Join(home, ".local", "state", "moqmesh")
	}
	name, err := filepath.Abs(name)
	return Folder(name), err
}

// ShowCommand returns the shell command that prints the addresses of this folder's service.
func (f Folder) ShowCommand() string {
	if usual, _ := Find(""); f == usual {
		return "moqmesh up --show"
	}
	return "moqmesh up --show --state '" + strings.ReplaceAll(string(f), "'", `'\''`) + "'"
}

// Path returns the path of a file in the folder.
func (f Folder) Path(name string) string { return filepath.Join(string(f), name) }

// MakeSubfolders creates the subfolders that are missing.
func (f Folder) MakeSubfolders() error {
	for _, dir := range []string{"secrets", "run", "cache", "logs", "usage"} {
		if err := os.MkdirAll(f.Path(dir), 0o700); err != nil {
			return err
		}
	}
	return nil
}

// Has reports whether a file exists.
func (f Folder) Has(name string) bool {
	_, err := os.Stat(f.Path(name))
	return err == nil
}

// HoldsServer reports whether a server has run in the folder, with its store there or in PostgreSQL.
func (f Folder) HoldsServer() bool { return f.Has(Store) || f.Has(OperatorKey) }

// Read returns a file without surrounding white space.
func (f Folder) Read(name string) (string, error) {
	b, err := config.ReadFile(f.Path(name))
	return text.Trim(string(b)), err
}

// Write replaces a file atomically with a text and a line end. Only its owner can read it. A file that has this
// content already is left alone.
func (f Folder) Write(name, content string) error {
	if old, err := os.ReadFile(f.Path(name)); err == nil && string(old) == content+"\n" {
		return nil
	}
	generated := filepath.Base(filepath.Dir(f.Path(name))) == "run" // the service has to start on a full disk too
	return fsutil.WriteFile(f.Path(name), []byte(content+"\n"), fsutil.Options{Mode: 0o600, TempSuffix: ".new", Disposable: generated})
}

// Ensure returns the content of a file, which it first creates if there is none.
func (f Folder) Ensure(name, content string) (string, error) {
	old, err := f.Read(name)
	if errors.Is(err, fs.ErrNotExist) {
		return content, f.Write(name, content)
	}
	return old, err
}

// Record is the content of state.json.
type Record struct {
	Format int `json:"format"`
	// Flags are the settings that were given on the command line, by the names of their flags.
	Flags map[string]string `json:"flags,omitempty"`
	// Names are the name of the last run, and the earlier ones that it kept.
	Names []string `json:"names,omitempty"`
	// The first account and stream of a server.
	Account Credential `json:"account,omitzero"`
	Stream  Credential `json:"stream,omitzero"`
	// Member is set on a machine that joins another one's fleet.
	Member *Member `json:"member,omitempty"`
	// Server is set on a server, unless it last ran with release 0.4.0.
	Server *Server `json:"server,omitempty"`
}

// Server is the identity of a server among those that share a database.
type Server struct {
	ID     string    `json:"id,omitempty"`     // "" = it is joining others, which have not answered yet
	Region string    `json:"region,omitempty"` // the one of its ticket; "" = it began the fleet, and the settings say
	Joined time.Time `json:"joined,omitzero"`
	// Fleet and Machine are random names. All servers of a fleet have the same Fleet.
	Fleet   string `json:"fleet,omitempty"`
	Machine string `json:"machine"`
}

// Credential is an account or a stream, with one of its keys.
type Credential struct {
	ID    string `json:"id"`
	KeyID string `json:"key_id"`
	Key   string `json:"key"`
}

// Member is the place of a relay in a fleet.
type Member struct {
	API       string `json:"api"`
	ID        string `json:"id,omitempty"` // "" = the API has not answered yet
	Region    string `json:"region,omitempty"`
	URL       string `json:"url,omitempty"`
	NodeToken string `json:"node_token,omitempty"`
	Removed   bool   `json:"removed,omitempty"`
	PublicAPI string `json:"public_api,omitempty"` // the public URL that the API has last named
	// Instances are the URLs of the API's instances, to which the agent reports; nil = it reports to API.
	Instances []string `json:"instances,omitempty"`
}

// Load reads the record. That of a new folder is empty.
func (f Folder) Load() (Record, error) {
	if f.Has(Restoring) {
		return Record{}, fmt.Errorf("a restore into %s has not finished: run 'moqmesh restore' again", f)
	}
	return f.LoadRestored()
}

// LoadRestored is Load for the restore itself.
func (f Folder) LoadRestored() (r Record, err error) {
	doc, err := f.Read(RecordFile)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	} else if err != nil {
		return r, err
	}
	switch err := json.Unmarshal([]byte(doc), &r); {
	case r.Format > Format:
		return r, fmt.Errorf("%s has format %d and this program knows %d: use a newer program", f.Path(RecordFile), r.Format, Format)
	case err != nil || r.Format < 1:
		return r, fmt.Errorf("%s is damaged: restore it from a backup", f.Path(RecordFile))
	}
	return r, nil
}

// Save writes the record.
func (f Folder) Save(r Record) error {
	r.Format = Format
	doc, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	return f.Write(RecordFile, string(doc))
}
