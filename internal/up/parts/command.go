package parts

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	controlconf "github.com/moqmesh/moqmesh/control/conf"
)

// Command is a command of one of the programs, such as "moqmesh-control backup".
type Command struct {
	Bin, Program string
	Args         []string
	// Settings are variables, as NAME=VALUE. Unlike arguments, other users cannot see them.
	Settings []string
	Out      io.Writer // nil = the output is dropped
}

// StoreCommand returns a command of moqmesh-control for the store at a path or URL.
func StoreCommand(bin, at string, args ...string) Command {
	return Command{Bin: bin, Program: "moqmesh-control", Args: args, Settings: []string{controlconf.Prefix + "STORE=" + at}}
}

// Run runs the command with no other settings than its own. The error is what it has said, if anything.
func (c Command) Run(ctx context.Context) error {
	var said bytes.Buffer
	cmd := exec.CommandContext(ctx, filepath.Join(c.Bin, c.Program), c.Args...)
	cmd.Env = append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "MOQMESH_") }), c.Settings...)
	cmd.Stdout, cmd.Stderr = c.Out, &said
	switch err := cmd.Run(); {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case errors.Is(err, os.ErrNotExist):
		return fmt.Errorf("%s is missing from %s: install all programs there, or name their folder with --bin", c.Program, c.Bin)
	case said.Len() > 0:
		return errors.New(strings.TrimSpace(said.String()))
	default:
		return fmt.Errorf("%s: %w", c.Program, err)
	}
}
