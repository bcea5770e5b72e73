package up

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/pelletier/go-toml/v2"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/up/plan"
	"github.com/moqmesh/moqmesh/internal/up/shared"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// joinPath is where the front takes the ticket of another server. No broadcast's name begins like it.
const joinPath = "/up/join"

const (
	// maxJoinCalls bounds the queries that callers without a ticket can cause at a time.
	maxJoinCalls  = 2
	maxJoinAnswer = 16 << 20
	// copiedFiles is the folder in which a server that has joined keeps the files that the first one's settings name
	// outside of its state folder.
	copiedFiles = "secrets/copied"
)

type joinCall struct {
	Ticket  string `json:"ticket"`
	Machine string `json:"machine"`
	Fleet   string `json:"fleet,omitempty"` // the one in which the machine has been a server
}

// joinAnswer is what a running server gives to one that joins it.
type joinAnswer struct {
	Server   state.Server      `json:"server"`
	Folder   string            `json:"folder"` // the state folder there
	Flags    map[string]string `json:"flags"`
	Names    []string          `json:"names"` // the common name and the earlier ones
	Account  state.Credential  `json:"account"`
	Stream   state.Credential  `json:"stream"`
	Secrets  map[string]string `json:"secrets"`
	Settings string            `json:"settings"` // as TOML
	Files    map[string][]byte `json:"files"`    // those that the settings name, by their paths there
}

// serveJoin answers a server that presents a ticket.
func (p *layout) serveJoin(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(callTimeout)) // the front's server supports it
	var call joinCall
	err := json.NewDecoder(io.LimitReader(r.Body, 1024)).Decode(&call)
	if err != nil || r.Method != http.MethodPost || r.URL.Path != joinPath || call.Machine == "" {
		refuseJoin(w, http.StatusUnauthorized, shared.ErrTicket.Error())
		return
	}
	if call.Fleet != "" && call.Fleet != p.servers.self.Fleet {
		refuseJoin(w, http.StatusConflict, "the state folder holds a server of another fleet: move it away, or use another --state")
		return
	}
	if !p.database.joining.TryAcquire(1) {
		w.Header().Set("Retry-After", "1")
		refuseJoin(w, http.StatusTooManyRequests, "too many servers are joining: try again")
		return
	}
	defer p.database.joining.Release(1)
	answer, err := p.admitServer(r.Context(), call)
	switch {
	case errors.Is(err, shared.ErrTicket):
		refuseJoin(w, http.StatusUnauthorized, err.Error())
	case shared.InDatabase(err): // the caller may have no ticket, and the error may name the database
		refuseJoin(w, http.StatusServiceUnavailable, "the server cannot use its database: 'moqmesh server list' there says why")
	case err != nil:
		refuseJoin(w, http.StatusConflict, err.Error())
	default:
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(answer) // the caller repeats a call whose answer was lost
	}
}

// refuseJoin answers like the control API, whose client the caller uses.
func refuseJoin(w http.ResponseWriter, status int, detail string) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(controlapi.Problem{Status: status, Detail: detail}) // as above
}

// admitServer redeems a ticket, and returns all that the new server needs.
func (p *layout) admitServer(ctx context.Context, call joinCall) (joinAnswer, error) {
	secrets, err := p.readSharedSecrets()
	if err != nil || len(secrets) < len(sharedSecrets) {
		return joinAnswer{}, errors.New("a key of the server is damaged or missing")
	}
	server, err := p.database.Redeem(ctx, time.Now(), call.Ticket, call.Machine)
	if err != nil {
		return joinAnswer{}, err
	}
	record, err := p.folder.Load()
	if err != nil {
		return joinAnswer{}, err
	}
	h := joinAnswer{
		Server: state.Server{ID: server.ID, Region: server.Region, Joined: server.Joined, Fleet: p.servers.self.Fleet, Machine: call.Machine},
		Folder: string(p.folder), Account: record.Account, Stream: record.Stream, Secrets: secrets,
		Names: record.Names, Files: make(map[string][]byte),
	}
	var settings config.Table
	values := p.commonSettings()
	h.Flags = takeFlags(values, record.Flags)
	h.Flags["own-name"] = server.Name
	for key, value := range values {
		settings = settings.With(key, value)
	}
	mapPaths(map[string]any(settings), func(path string) string {
		if content, ok := readSmallFile(path); ok {
			h.Files[path] = content
		}
		return path
	})
	doc, err := toml.Marshal(map[string]any(settings))
	h.Settings = string(doc)
	return h, err
}

// takeFlags removes from the settings those that this server has as flags, and returns them as such. Its up.toml lacks them, and
// has to work on the other server too. Paths stay, since they change with the copies.
func takeFlags(values plan.Values, remembered map[string]string) map[string]string {
	flags := make(map[string]string)
	for _, key := range Schema.Keys() {
		if value, common := values[key.Name]; common && remembered[key.Flag] != "" && !filepath.IsAbs(remembered[key.Flag]) {
			flags[key.Flag] = fmt.Sprint(value)
			delete(values, key.Name)
		}
	}
	return flags
}

// JoinServers exchanges a ticket for the settings and keys of the running servers, and returns the options for an ordinary start.
// Repeating the command recovers from a lost answer or a crash.
func JoinServers(ctx context.Context, o Options) (Options, error) {
	start := o
	start.API, start.Ticket, start.DefaultName = "", "", ""
	start.Flags = maps.Clone(o.Flags)
	delete(start.Flags, "name") // the ticket has it
	lock, err := o.Folder.Lock(ctx, func() {})
	if err != nil {
		return o, err
	}
	defer lock.Release()
	record, err := o.Folder.Load()
	switch {
	case err != nil:
		return o, err
	case record.Member != nil:
		return o, fmt.Errorf("%s holds a relay: move the folder away, or use another --state", o.Folder)
	case o.Folder.Has(state.Store):
		return o, fmt.Errorf("%s holds a server with a store of its own: move the folder away, or use another --state", o.Folder)
	case record.Server == nil:
		record.Server = &state.Server{Machine: newName()}
		if err := o.Folder.Save(record); err != nil {
			return o, err
		}
	}
	h, err := askToJoinServers(ctx, o, *record.Server)
	if err != nil && record.Server.Region != "" && statusOf(err) != http.StatusConflict {
		return start, nil // it has joined before, and the database says whether that still holds
	}
	if err != nil {
		return o, fmt.Errorf("%s: %w", o.API, err)
	}
	return start, h.install(o.Folder, record)
}

func askToJoinServers(ctx context.Context, o Options, self state.Server) (h joinAnswer, err error) {
	base, err := url.Parse(o.API)
	if err != nil {
		return h, err
	}
	call, err := json.Marshal(joinCall{Ticket: o.Ticket, Machine: self.Machine, Fleet: self.Fleet})
	if err != nil {
		return h, err
	}
	front := controlapi.Client{Base: base, MaxAnswer: maxJoinAnswer}
	answer, err := front.Post(ctx, joinPath, call, callTimeout)
	if err != nil {
		return h, err
	}
	if json.Unmarshal(answer, &h) != nil || h.Server.ID == "" {
		return h, errors.New("that is not a server of 'moqmesh up'")
	}
	return h, nil
}

// install writes the answer into a state folder, the record last. A settings file that is there stays as it is.
func (h joinAnswer) install(folder state.Folder, record state.Record) error {
	for _, name := range sharedSecrets {
		if err := folder.Write(name, h.Secrets[name]); err != nil {
			return err
		}
	}
	if err := os.RemoveAll(folder.Path(state.SharedView)); err != nil {
		return err
	}
	if !folder.Has(state.SettingsFile) {
		if err := h.installSettings(folder); err != nil {
			return err
		}
	}
	record.Flags = maps.Collect(maps.All(record.Flags))
	maps.Copy(record.Flags, h.Flags)
	record.Names = h.Names
	record.Server, record.Account, record.Stream = &h.Server, h.Account, h.Stream
	return folder.Save(record)
}

// installSettings writes the settings file, and copies of the files that it names.
func (h joinAnswer) installSettings(folder state.Folder) error {
	copies := make(map[string]string)
	for i, path := range slices.Sorted(maps.Keys(h.Files)) {
		name := fmt.Sprintf("%s/%d-%s", copiedFiles, i+1, filepath.Base(path))
		if inFolder, err := filepath.Rel(h.Folder, path); err == nil && filepath.IsLocal(inFolder) { // as in the other's up.toml
			name = inFolder
		}
		if err := os.MkdirAll(filepath.Dir(folder.Path(name)), 0o700); err != nil {
			return err
		}
		if err := os.WriteFile(folder.Path(name), h.Files[path], 0o600); err != nil {
			return err
		}
		copies[path] = folder.Path(name)
	}
	var settings map[string]any
	if err := toml.Unmarshal([]byte(h.Settings), &settings); err != nil {
		return errors.New("the server has sent settings that are not TOML") // the error could quote a secret
	}
	doc, err := toml.Marshal(mapPaths(settings, func(path string) string {
		if copied, ok := copies[path]; ok {
			return copied
		}
		return path
	}))
	if err != nil {
		return err
	}
	return folder.Write(state.SettingsFile, strings.TrimSpace(string(doc)))
}
