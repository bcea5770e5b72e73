package store

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"golang.org/x/sync/errgroup"
)

// restore copies the manifests in the bucket to a new folder. Chunks and indexes stay where they are.
func (s *Store) restore(ctx context.Context) error {
	found, err := s.files.bucket.Get(ctx, formatFile, 0, 100)
	if err == nil && string(found) != format {
		return fmt.Errorf("its %s says %q, and this release reads %q", formatFile, strings.TrimSpace(string(found)), strings.TrimSpace(format))
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := s.download(ctx, idFile); err != nil {
		return err
	}
	broadcasts, err := s.remoteFolders(ctx, "")
	if err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(uploaders)
	for _, broadcast := range broadcasts {
		g.Go(func() error {
			runs, err := s.remoteFolders(ctx, broadcast)
			for _, id := range runs {
				if err == nil {
					err = s.restoreRun(ctx, broadcast+"/"+id)
				}
			}
			return err
		})
	}
	return g.Wait()
}

// remoteFolders lists those folders in the bucket that an archive may have made.
func (s *Store) remoteFolders(ctx context.Context, key string) (names []string, err error) {
	entries, err := s.files.bucket.List(ctx, key)
	for _, e := range entries {
		if e.Folder && e.Name != "" && len(e.Name) <= maxFolder && !strings.ContainsAny(e.Name, "./\x00") {
			names = append(names, e.Name)
		}
	}
	return names, err
}

// download copies a small file from the bucket, if that has it.
func (s *Store) download(ctx context.Context, key string) (found bool, err error) {
	data, err := s.files.bucket.Get(ctx, key, 0, maxManifest)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	return true, s.restoreFile(key, data)
}

func (s *Store) restoreRun(ctx context.Context, key string) error {
	if deleted, err := s.download(ctx, key+"/"+tombstoneFile); deleted || err != nil {
		return err
	}
	if found, err := s.download(ctx, key+"/"+runFile); !found || err != nil {
		return err // without a manifest it is somebody else's folder
	}
	tracks, err := s.remoteFolders(ctx, key)
	for _, name := range tracks {
		if err == nil {
			err = s.restoreTrack(ctx, key+"/"+name)
		}
	}
	return err
}

// restoreTrack trusts the manifest only about pages that were uploaded whole. The others are indexed from what has arrived.
func (s *Store) restoreTrack(ctx context.Context, key string) error {
	data, err := s.files.bucket.Get(ctx, key+"/"+trackFile, 0, maxManifest)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	folders, err := s.remoteFolders(ctx, key)
	if err != nil {
		return err
	}
	var state trackManifest
	if err = json.Unmarshal(data, &state); err == nil {
		state.Pages, err = withUnknownPages(state.Pages, folders)
	}
	if err != nil {
		return s.restoreFile(key+"/"+trackFile, data) // load reports it
	}
	for _, p := range state.Pages {
		if !p.Local {
			continue
		}
		pageKey := (&Track{key: key}).pageKey(p)
		chunks, err := s.rebuild(ctx, pageKey)
		if err == nil {
			err = s.saveIndex(pageKey, chunks)
		}
		if err != nil {
			return err
		}
		p.Open, p.Condemned, p.Deleted = true, 0, 0 // load adds it up and closes it
	}
	if data, err = json.Marshal(state); err != nil {
		return err
	}
	return s.restoreFile(key+"/"+trackFile, data)
}

func (s *Store) restoreFile(key string, data []byte) error {
	if err := s.files.makeFolder(path.Dir(key)); err != nil {
		return err
	}
	return s.files.replace(key, data)
}
