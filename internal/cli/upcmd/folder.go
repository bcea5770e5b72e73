package upcmd

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	controlconf "github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/up/state"
)

// folderFlags are the flags of all commands that work on a state folder.
type folderFlags struct{ state, bin string }

func (v *folderFlags) add(f *cli.FlagSet) {
	f.StringVar(&v.state, "state", "", "state `FOLDER` (default: /var/lib/moqmesh-up for root, otherwise ~/.local/state/moqmesh)")
	f.StringVar(&v.bin, "bin", "", "`FOLDER` of the other programs (default: the one of this program)")
}

// find returns the absolute paths of the state folder and of the programs' folder.
func (v *folderFlags) find() (folder state.Folder, bin string, err error) {
	if folder, err = state.Find(v.state); err != nil {
		return "", "", err
	}
	if bin = v.bin; bin == "" {
		self, err := os.Executable()
		if err != nil {
			return "", "", err
		}
		bin = filepath.Dir(self)
	}
	bin, err = filepath.Abs(bin)
	return folder, bin, err
}

// secretFlag is a secret that comes from a flag, a file or a variable. Other users of the machine can see a flag.
type secretFlag struct {
	name, value, file string
}

func (s *secretFlag) add(f *cli.FlagSet, name, help string) {
	s.name = name
	f.StringVar(&s.value, name, "", help+"; also $"+s.variable())
	f.StringVar(&s.file, name+"-file", "", "`FILE` whose first line is the value of --"+name)
}

func (s *secretFlag) variable() string {
	return "MOQMESH_" + strings.ToUpper(strings.ReplaceAll(s.name, "-", "_"))
}

// read returns the secret; "" = there is none.
func (s *secretFlag) read(f *cli.FlagSet) (string, error) {
	if s.file == "" {
		return text.Trim(cmp.Or(s.value, config.Unwrap(os.Getenv(s.variable())))), nil
	}
	if s.value != "" {
		return "", f.UsageErrorf("give either --%s or --%[1]s-file", s.name)
	}
	content, err := config.ReadFile(s.file)
	if err != nil {
		return "", fmt.Errorf("--%s-file: %w", s.name, err)
	}
	if text.FirstLine(content) == "" {
		return "", fmt.Errorf("--%s-file: %s is empty", s.name, s.file)
	}
	return text.FirstLine(content), nil
}

// tell prints sentences, one on each line. The work is done by then, so an error changes nothing.
func tell(to io.Writer, sentences ...string) {
	for _, line := range sentences {
		_, _ = fmt.Fprintln(to, text.Printable(line))
	}
}

// readPostgres returns the URL of a database; "" = none was given.
func readPostgres(f *cli.FlagSet, s secretFlag) (string, error) {
	written, err := s.read(f)
	if written == "" || err != nil {
		return "", err
	}
	url, _, err := controlconf.Store(written)
	if err != nil || !strings.HasPrefix(url, "postgres://") && !strings.HasPrefix(url, "postgresql://") {
		return "", f.UsageErrorf("--%s: want a URL such as postgres://USER:PASSWORD@HOST/DATABASE", s.name)
	}
	return url, nil
}
