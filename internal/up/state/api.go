package state

import (
	"fmt"
	"net/url"

	"github.com/moqmesh/moqmesh/internal/controlapi"
)

// API returns an operator's client for the server that is running in the folder. It uses loopback, so it works before
// DNS and the certificate do.
func (f Folder) API() (*controlapi.Client, error) {
	address, err := f.Read(APIAddress)
	if err != nil || !f.Running() { // otherwise the port may belong to somebody else by now
		return nil, fmt.Errorf("no server is running with the folder %s: start it with 'moqmesh up'", f)
	}
	base, err := url.Parse(address)
	if err != nil {
		return nil, err
	}
	key, err := controlapi.ReadKey(f.Path(OperatorKey))
	return &controlapi.Client{Base: base, Key: key}, err
}
