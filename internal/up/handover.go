package up

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"

	"github.com/moqmesh/moqmesh/internal/launch"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// handoverVariable holds a [handover] as JSON, in the environment of the program that takes over.
const handoverVariable = "MOQMESH_HANDOVER"

// handover is what a running service passes to the program that replaces it in the same process. The two are of different
// releases, in either order, so fields are only ever added.
type handover struct {
	// Files has descriptors by the names below, and those of the parts' output by the names of the parts.
	Files        map[string]int        `json:"files"`
	Parts        map[string]handedPart `json:"parts"`
	Inner        map[string]string     `json:"inner"`   // see [innerPorts.byName]
	Address      string                `json:"address"` // of the public TCP socket
	FrontSecret  string                `json:"front_secret"`
	NoTranscoder string                `json:"no_transcoder"` // see [layout]
	Announced    bool                  `json:"announced"`     // whether the summary has been printed
	EarlierArgs  []string              `json:"earlier_args"`  // the command line for the earlier program
	// Failure is why the new program has handed the service back; "" = this is the upgrade itself.
	Failure string `json:"failure,omitempty"`

	files   map[string]*os.File
	earlier map[string]earlierPart
}

type handedPart struct {
	PID int      `json:"pid"`
	Env []string `json:"env"`
}

// The names in handover.Files.
const (
	ownerLockFile = "owner lock"
	partsLockFile = "parts lock"
	socketFile    = "public socket"
	requestFile   = "request"
	earlierFile   = "earlier program"
)

// byName returns the addresses by names that stay the same from release to release.
func (p *innerPorts) byName() map[string]*string {
	return map[string]*string{
		"api": &p.api, "relay.web": &p.relayWeb, "relay.tcp": &p.relayTCP, "relay.admin": &p.admin, "whip": &p.whip,
		"archive": &p.archive, "hls": &p.hls,
	}
}

const internalSuffix = ".internal"

func (p innerPorts) export() map[string]string {
	all := make(map[string]string)
	for name, address := range p.byName() {
		all[name] = *address
	}
	for part, address := range p.internal {
		all[part+internalSuffix] = address
	}
	return all
}

// keep replaces the addresses that an earlier program had too, and on which its parts are listening.
func (p *innerPorts) keep(exported map[string]string) {
	for name, address := range p.byName() {
		*address = cmp.Or(exported[name], *address)
	}
	for part, address := range p.internal {
		p.internal[part] = cmp.Or(exported[part+internalSuffix], address)
	}
}

// commandLine returns the arguments with which a program continues this service. The folder has the settings among the flags.
func (m *machine) commandLine(program, bin string) []string {
	return append([]string{program, "up", "--state", string(m.folder), "--bin", bin}, m.options.OutputFlags...)
}

// handOver replaces this program with the one of a request. It returns only if that has failed.
func (m *machine) handOver(ctx context.Context, r request, conn *net.UnixConn, next *layout) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	request, err := conn.File()
	if err != nil {
		return err
	}
	self, _ := os.Open("/proc/self/exe")                    // without it there is no way back
	defer func() { _, _ = request.Close(), self.Close() }() // they were only held
	h := &handover{
		Parts: make(map[string]handedPart), Inner: next.inner.export(), Address: m.front.port.address, FrontSecret: m.frontSecret,
		NoTranscoder: next.noTranscoder, Announced: m.started.Load(), EarlierArgs: m.commandLine(m.options.Program, m.options.Bin),
		files: map[string]*os.File{
			ownerLockFile: m.lock.Owner, partsLockFile: m.lock.Parts, socketFile: m.front.port.socket, requestFile: request, earlierFile: self,
		},
	}
	return h.exec(r.Program, m.commandLine(r.Program, r.Bin), func() {
		for name, part := range m.runner.Bequest() {
			h.Parts[name], h.files[name] = handedPart{part.PID, part.Env}, part.Output
		}
	})
}

// exec replaces this program. It calls complete at the last moment, when no part can start any more.
func (h *handover) exec(program string, args []string, complete func()) error {
	return launch.Exec(program, args, func(inherit func(*os.File) int) ([]string, error) {
		complete()
		h.Files = make(map[string]int)
		for name, f := range h.files {
			h.Files[name] = inherit(f)
		}
		doc, err := json.Marshal(h)
		return append(os.Environ(), handoverVariable+"="+string(doc)), err
	})
}

// takeHandover returns what an earlier program in this process has left; nil = there was none.
func takeHandover(folder state.Folder) (*handover, error) {
	doc := os.Getenv(handoverVariable)
	if doc == "" {
		return nil, nil
	}
	h := &handover{files: make(map[string]*os.File), earlier: make(map[string]earlierPart)}
	if err := errors.Join(json.Unmarshal([]byte(doc), h), os.Unsetenv(handoverVariable)); err != nil {
		return nil, fmt.Errorf("%s: %w", handoverVariable, err)
	}
	for name, fd := range h.Files {
		h.files[name] = launch.Inherited(fd, name)
	}
	for name, part := range h.Parts {
		program, _ := os.Open(fmt.Sprintf("/proc/%d/exe", part.PID)) // without it there is no way back
		config, _ := folder.Read(configFile(name))                   // without it the part counts as changed
		h.earlier[name] = earlierPart{program, config}
	}
	return h, nil
}

// inherit makes the machine continue what the earlier program has begun.
func (m *machine) inherit(h *handover) {
	m.inherited, m.frontSecret = h, h.FrontSecret
	m.started.Store(h.Announced)
	m.running.Store(true) // further requests wait for the upgrade
	if h.Failure != "" {  // the parts stay with their programs too
		for part, earlier := range h.earlier {
			m.fallbacks[part] = earlier.program
		}
	}
	m.lock = state.Lock{Owner: h.files[ownerLockFile], Parts: h.files[partsLockFile]}
	m.front.port = keptPort{address: h.Address, socket: h.files[socketFile]}
}

// parts returns the running parts. A nil handover has none.
func (h *handover) parts() map[string]parts.Inherited {
	if h == nil {
		return nil
	}
	all := make(map[string]parts.Inherited)
	for name, part := range h.Parts {
		all[name] = parts.Inherited{Child: launch.Child{PID: part.PID, Output: h.files[name]}, Env: part.Env, Config: h.earlier[name].config}
	}
	return all
}

// handBack returns the service to the earlier program, after this one has failed before touching a part. It returns only if it cannot.
func (h *handover) handBack(cause error) error {
	earlier := h.files[earlierFile]
	if earlier != nil && h.Failure == "" {
		h.Failure = cause.Error()
		cause = errors.Join(cause, h.exec(openPath(earlier), h.EarlierArgs, func() {}))
	}
	h.reply(Changes{}, cause)
	return cause
}

// reply answers the command that has asked for the upgrade.
func (h *handover) reply(changes Changes, err error) {
	if conn, failed := net.FileConn(h.files[requestFile]); failed == nil { // the log has the outcome too
		reply(conn, changes, err)
	}
	_, _ = h.files[requestFile].Close(), h.files[earlierFile].Close() // they were only held
}
