package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"time"

	"github.com/moqmesh/moqmesh/control"
	"github.com/moqmesh/moqmesh/control/conf"
	"github.com/moqmesh/moqmesh/control/store"
	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/fsutil"
	"github.com/moqmesh/moqmesh/internal/text"
)

// withStore calls do with the configured store. open is [store.Open], or existing for commands that must not create a
// store.
func withStore(p program, flags []string, open func(string) (*store.Store, error), do func(*store.Store) error) error {
	cfg, err := conf.LoadStore(flags, p.env, config.ReadFile)
	if err != nil {
		return err
	}
	return openStore(p, cfg, open, do)
}

func openStore(p program, cfg conf.Control, open func(string) (*store.Store, error), do func(*store.Store) error) error {
	at, warning, err := control.FindStore(cfg)
	if err != nil {
		return err
	}
	if warning != "" {
		fmt.Fprintln(p.err, "warning:", warning)
	}
	s, err := open(at)
	if err != nil {
		return err
	}
	defer s.Close()
	return do(s)
}

// existing is [store.Open] for a store that must exist.
func existing(at string) (*store.Store, error) {
	if _, err := os.Stat(at); !store.IsPostgres(at) && errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("there is no store in %s: name the API's with --store, or its file of settings", at)
	}
	return store.Open(at)
}

func migrate(ctx context.Context, p program, _ string, flags []string) error {
	cfg, err := conf.LoadStore(flags, p.env, config.ReadFile)
	if err != nil {
		return err
	}
	return openStore(p, cfg, store.Open, func(s *store.Store) error {
		if err := s.Migrate(ctx); err != nil {
			return err
		}
		if err := s.Import(ctx, cfg.StoreImport); err != nil {
			return err
		}
		schema, err := s.Schema(ctx)
		if err == nil {
			fmt.Fprintf(p.out, "schema %d\n", schema)
		}
		return err
	})
}

func backup(ctx context.Context, p program, file string, flags []string) error {
	return withStore(p, flags, existing, func(s *store.Store) error {
		if file == "-" {
			return s.Backup(ctx, time.Now(), p.out)
		}
		// Write to a temporary name, so that a file with this name is always complete.
		taken := fmt.Errorf("%s exists, and no backup is overwritten: give another name", file)
		if _, err := os.Lstat(file); err == nil {
			return taken
		}
		f, err := fsutil.Create(file, fsutil.Options{Mode: 0o600, Exclusive: true, TempSuffix: ".part"})
		if errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("%s exists: another backup is being written, or one was cut short; remove it then",
				file+".part")
		}
		if err != nil {
			return err
		}
		defer f.Discard()
		if err := s.Backup(ctx, time.Now(), f); err != nil {
			return err
		}
		err = f.Commit()
		if errors.Is(err, fs.ErrExist) {
			return taken
		}
		return err
	})
}

func restore(ctx context.Context, p program, file string, flags []string) error {
	in := p.in
	if file != "-" {
		f, err := os.Open(file)
		if err != nil {
			return err
		}
		defer f.Close()
		in = f
	}
	err := withStore(p, flags, store.Open, func(s *store.Store) error { return s.Restore(ctx, time.Now(), in) })
	if err == nil {
		fmt.Fprint(p.out, restored)
	}
	return err
}

const restored = `The store is as it was when the backup was made: accounts, streams, keys and usage that were added since then are gone.
An archive that has kept its folder or bucket tells the API what was withdrawn or closed since then, and that is applied again.
Until then no key or token of an account works, and no stream is public. Without such an archive, repeat the
changes that the API's log has a line "change" for, and revoke-keys if you ran it. Then run "moqmesh fleet confirm".
The tokens of the streams that are gone end too. With more than 25,000 streams, that takes revoke-keys.
`

func rotateKey(ctx context.Context, p program, _ string, flags []string) error {
	err := p.changeKeys(ctx, flags, "rotate-key", func(ctx context.Context, s *store.Store, now time.Time) error {
		return control.AddSigningKey(ctx, s, now, 0)
	})
	if err == nil {
		fmt.Fprintf(p.out, "There is a new key. Tokens are signed with it in %v. Earlier keys stay valid for 7 days: after a leak, use revoke-keys.\n", control.KeyLead)
	}
	return err
}

func revokeKeys(ctx context.Context, p program, _ string, flags []string) error {
	err := p.changeKeys(ctx, flags, "revoke-keys", control.RevokeSigningKeys)
	if err == nil {
		fmt.Fprint(p.out, revoked)
	}
	return err
}

const revoked = `There is a new key, and no other. Within seconds relays end the sessions of all tokens issued so far.
Make a new backup: restoring an earlier one brings the revoked keys back.
`

// changeKeys changes the signing keys, with an entry in the audit trail.
func (p program) changeKeys(ctx context.Context, flags []string, call string, change func(context.Context, *store.Store, time.Time) error) error {
	return withStore(p, flags, existing, func(s *store.Store) error {
		if err := s.Migrate(ctx); err != nil {
			return err
		}
		return change(store.WithRecording(ctx, &store.Recording{Change: func() store.Change {
			return store.Change{At: time.Now(), Who: p.user(), Operator: true, Call: call, Target: "signing keys", From: "command line"}
		}}), s, time.Now())
	})
}

// user names who runs a command, for the audit trail.
func (p program) user() string {
	behindSudo, _ := p.env("SUDO_USER")
	name, _ := p.env("USER")
	return "user " + cmp.Or(behindSudo, name, strconv.Itoa(os.Getuid()))
}

func operatorKey(_ context.Context, p program, _ string, _ []string) error {
	fmt.Fprintln(p.out, control.NewOperatorKey())
	return nil
}

func nodeToken(_ context.Context, p program, node string, flags []string) error {
	cfg, err := conf.LoadStore(flags, p.env, config.ReadFile)
	if err != nil {
		return err
	}
	if u, err := text.WebURL(node); err != nil || u.Scheme != "https" {
		return usageError{"want the relay's https:// URL, as the fleet file has it"}
	}
	if cfg.MeterKeyFile == "" {
		return usageError{"name the file with the meter key, or the configuration that does: --meter-key-file FILE, or FILE.toml"}
	}
	b, err := config.ReadFile(cfg.MeterKeyFile)
	if err != nil {
		return fmt.Errorf("meter_key_file: %w", err)
	}
	keys, err := control.ParseKeys(b)
	if err != nil {
		return fmt.Errorf("%s: %w", cfg.MeterKeyFile, err)
	}
	newest := keys[len(keys)-1] // the one that remains after a key change
	fmt.Fprintln(p.out, control.NodeToken(newest, text.Trim(node)))
	return nil
}
