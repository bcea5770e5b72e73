package main

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi"
	"github.com/moqmesh/moqmesh/internal/text"
)

// operatorKeyFile is where the control API on this machine has the keys.
const operatorKeyFile = "MOQMESH_API_OPERATOR_KEY_FILE"

func (c *fleetCall) open() (*controlapi.Client, error) {
	base, err := text.WebURL(c.api)
	if err != nil {
		return nil, c.flags.wrong("--api is not the http:// or https:// URL of a control API")
	}
	file := cmp.Or(c.key, config.Unwrap(os.Getenv(operatorKeyFile)))
	if file == "" {
		return nil, c.flags.wrong("--key-file is missing")
	}
	b, err := config.ReadFile(file)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(b)) {
		if line = text.Trim(line); line != "" && line[0] != '#' {
			key, _ := text.KeyWords(line) // a name and a role may follow
			return &controlapi.Client{Base: base, Key: key}, nil
		}
	}
	return nil, fmt.Errorf("%s holds no key", file)
}
