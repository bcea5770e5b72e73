package controlapi

import (
	"fmt"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
)

// ReadKey returns the first key in a file of keys.
func ReadKey(file string) (string, error) {
	b, err := config.ReadFile(file)
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(string(b)) {
		if line = text.Trim(line); line != "" && line[0] != '#' {
			key, _ := text.KeyWords(line) // a name and a role may follow
			return key, nil
		}
	}
	return "", fmt.Errorf("%s holds no key", file)
}
