package plan

import (
	"crypto/tls"
	"errors"
	"time"

	"github.com/moqmesh/moqmesh/internal/certs"
	"github.com/moqmesh/moqmesh/internal/up/parts"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// NewLocal prepares a folder for a fleet that runs on this machine alone. It creates the keys that are missing, and a
// self-signed certificate for loopback and further hosts. The caller completes the plan with its addresses.
func NewLocal(folder state.Folder, hosts ...string) (Plan, error) {
	if err := folder.MakeSubfolders(); err != nil {
		return Plan{}, err
	}
	cert, key, err := certs.SelfSigned(append([]string{"localhost", loopback}, hosts...), time.Now())
	if err != nil {
		return Plan{}, err
	}
	pair, err := tls.X509KeyPair(cert, key)
	if err != nil {
		return Plan{}, err
	}
	_, err = folder.Ensure(state.AdminKey, parts.NewKey(""))
	err = errors.Join(err, WriteServerKeys(folder), folder.Write(state.Certificate, string(cert)+string(key)))
	return Plan{Folder: folder, RunDir: string(folder), Fingerprint: certs.Fingerprint(pair.Leaf.Raw)}, err
}
