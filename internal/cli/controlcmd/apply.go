package controlcmd

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/moqmesh/moqmesh/internal/cli"
	"github.com/moqmesh/moqmesh/internal/controlapi"
)

const applyAbout = `Creates and changes accounts and streams until they are what a TOML or JSON file says:

  [[accounts]]
  name = "Example TV"
  max_viewers = 5000
  [[accounts.streams]]
  namespace = "demo/cam"
  seats = 100
  public = true
  keys = ["camera 1"]

Accounts are found by name and streams by namespace. Whatever the file omits stays as it
is, unless --prune is given. Even then, suspended and hls_access change only if the
file sets them. "none" lifts a limit. New keys are printed once.
`

// maxExtra is how many things are listed that the file lacks.
const maxExtra = 20

// applyMain is "moqmesh apply".
func applyMain(ctx context.Context, args []string, std cli.Streams) int {
	c := newCall("moqmesh apply", "FILE", applyAbout)
	dry := c.flags.Bool("dry-run", false, "only show what would change")
	prune := c.flags.Bool("prune", false, "delete accounts, streams and stream keys that the file does not list, and reset the fields that it omits")
	recordings := addRecordingsFlag(c.flags)
	dir := c.flags.String("keys-dir", "", "write each new key to a file in `DIR` that only you can read, and do not print it")
	return c.run(args, std, 1, func(api *controlapi.Client, rest []string) error {
		want, err := readWanted(rest[0], std.In)
		if err != nil {
			return err
		}
		have, err := readExisting(ctx, api, want)
		if err != nil {
			return err
		}
		steps, extra, err := plan(want, have, *prune)
		if err != nil {
			return err
		}
		if *recordings == "" {
			if err := refuseRecordings(ctx, api, steps); err != nil {
				return err
			}
		}
		a := application{api: api, out: std.Out, dir: *dir, ids: ids(have)}
		for i, s := range steps {
			fmt.Fprintln(std.Out, s)
			if *dry {
				continue
			}
			if s.recordings != "" && *recordings != "" {
				s.path += "?recordings=" + string(*recordings)
			}
			if err := a.do(ctx, s); err != nil {
				return fmt.Errorf("%s: %w (%d of %d changes made; run the command again for the rest)", s.what, err, i, len(steps))
			}
		}
		for _, what := range extra[:min(len(extra), maxExtra)] {
			fmt.Fprintf(std.Out, "  %s is not in the file; --prune deletes it\n", what)
		}
		if more := len(extra) - maxExtra; more > 0 {
			fmt.Fprintf(std.Out, "  and %d more\n", more)
		}
		changes := fmt.Sprintf("%d changes", len(steps))
		if len(steps) == 1 {
			changes = "1 change"
		}
		switch {
		case len(steps) == 0:
			fmt.Fprintln(std.Out, "Nothing to change.")
		case *dry:
			fmt.Fprintf(std.Out, "%s, none made.\n", changes)
		default:
			fmt.Fprintf(std.Out, "%s made.\n", changes)
		}
		return nil
	})
}

// refuseRecordings returns an error if a step would be refused for its recordings, so that none is taken.
func refuseRecordings(ctx context.Context, api *controlapi.Client, steps []step) error {
	for _, s := range steps {
		if s.recordings == "" {
			continue
		}
		doc, err := api.Ask(ctx, http.MethodGet, "/v1/recordings?limit=1&"+s.recordings, "", nil)
		var page struct{ Recordings []json.RawMessage }
		if err := cmp.Or(err, json.Unmarshal(doc, &page)); err != nil {
			return err
		}
		if len(page.Recordings) > 0 {
			return fmt.Errorf("%s has recordings, so nothing was changed: add --recordings keep or --recordings delete", s.what)
		}
	}
	return nil
}

// readExisting reads what there is: all accounts, and the streams and keys of those in a file.
func readExisting(ctx context.Context, a *controlapi.Client, want *wanted) ([]existing, error) {
	accounts, err := a.Accounts(ctx)
	if err != nil {
		return nil, err
	}
	streams, err := a.Streams(ctx, "")
	if err != nil {
		return nil, err
	}
	named := make(map[string]map[string]bool) // streams whose keys matter, by account
	for _, w := range want.Accounts {
		named[w.Name] = make(map[string]bool)
		for _, s := range w.Streams {
			named[w.Name][s.Namespace] = s.Keys != nil
		}
	}
	all, byScope := make([]existing, len(accounts)), make(map[string]*existing, len(accounts))
	for i, v := range accounts {
		all[i].Account = v
		byScope[v.Scope] = &all[i]
	}
	for _, v := range streams {
		of := byScope[v.Scope]
		if of == nil { // created since
			continue
		}
		s := existingStream{Stream: v}
		if named[of.Name][v.Namespace] {
			var list struct{ Keys []existingKey }
			if _, err := a.Ask(ctx, http.MethodGet, "/v1/streams/"+url.PathEscape(v.ID)+"/keys", "", &list); err != nil {
				return nil, err
			}
			s.keys = list.Keys
		}
		of.streams = append(of.streams, s)
	}
	return all, nil
}

// ids are the scopes of accounts by name, and the ids of streams by account and namespace.
func ids(have []existing) map[[2]string]string {
	all := make(map[[2]string]string)
	for _, a := range have {
		all[[2]string{a.Name}] = a.Scope
		for _, s := range a.streams {
			all[[2]string{a.Name, s.Namespace}] = s.ID
		}
	}
	return all
}

// application makes the calls of a plan.
type application struct {
	api *controlapi.Client
	out io.Writer
	dir string // for new keys; "" = they are printed
	ids map[[2]string]string
}

func (a *application) do(ctx context.Context, s step) error {
	path := strings.NewReplacer("{account}", url.PathEscape(a.ids[[2]string{s.account}]), "{stream}", url.PathEscape(a.ids[[2]string{s.account, s.stream}])).Replace(s.path)
	var file *os.File
	if s.secret != "" && a.dir != "" { // first, because a key that cannot be saved would be lost
		err := os.MkdirAll(a.dir, 0o700)
		if err != nil {
			return err
		}
		if file, err = newKeyFile(filepath.Join(a.dir, s.secret)); err != nil {
			return err
		}
		defer file.Close()
	}
	doc, err := a.send(ctx, s, path)
	if err != nil {
		if file != nil {
			os.Remove(file.Name())
		}
		return err
	}
	if s.method != http.MethodPost {
		return nil
	}
	var made struct{ Scope, ID, Key string }
	if err := json.Unmarshal(doc, &made); err != nil {
		return fmt.Errorf("read the answer: %w", err)
	}
	switch {
	case s.secret == "":
		a.ids[[2]string{s.account, s.stream}] = made.ID
	case s.stream == "":
		a.ids[[2]string{s.account}] = made.Scope
	}
	switch {
	case file != nil:
		_, err = fmt.Fprintln(file, made.Key)
	case made.Key != "":
		_, err = fmt.Fprintf(a.out, "    %s\n", made.Key)
	}
	return err
}

func (a *application) send(ctx context.Context, s step, path string) ([]byte, error) {
	if s.body == nil {
		return a.api.Ask(ctx, s.method, path, "", nil)
	}
	return a.api.Send(ctx, s.method, path, s.body)
}
