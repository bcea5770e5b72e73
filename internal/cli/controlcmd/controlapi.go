package controlcmd

import (
	"cmp"
	"os"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// operatorKeyFile is where the control API on this machine has the keys.
const operatorKeyFile = "MOQMESH_API_OPERATOR_KEY_FILE"

func (c *fleetCall) open() (*controlapi.Client, error) {
	base, err := text.WebURL(c.api)
	if err != nil {
		return nil, c.flags.UsageErrorf("--api is not the http:// or https:// URL of a control API")
	}
	file := cmp.Or(c.key, config.Unwrap(os.Getenv(operatorKeyFile)))
	if (c.state != "" || file == "") && !c.flags.Given("api") {
		if folder, err := state.Find(c.state); err == nil && (c.state != "" || folder.HoldsServer()) {
			return folder.API()
		}
	}
	if file == "" {
		return nil, c.flags.UsageErrorf("--key-file is missing")
	}
	key, err := controlapi.ReadKey(file)
	return &controlapi.Client{Base: base, Key: key, SafeRedirects: true}, err
}
