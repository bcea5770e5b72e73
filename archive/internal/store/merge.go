package store

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"slices"
)

// restoreTrack joins what the bucket and the folder know of a track. Either may be ahead.
func (s *Store) restoreTrack(ctx context.Context, key string) error {
	file := key + "/" + trackFile
	data, err := s.files.bucket.Get(ctx, file, 0, maxManifest)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	folders, err := s.files.remoteFolders(ctx, key)
	if err != nil {
		return err
	}
	ours, _ := s.files.readLocal(file, 0, maxManifest)
	onDisk, _ := s.folders(key)
	local, _ := decodeTrack(ours, onDisk) // the bucket's manifest replaces one that is missing or damaged
	remote, err := decodeTrack(data, folders)
	switch {
	case err != nil && len(ours) > 0:
		return nil
	case err != nil:
		return s.restoreFile(file, data) // load reports it
	}
	t := &Track{key: key, state: mergeTracks(local, remote)}
	if err := s.restorePages(ctx, t); err != nil {
		return err
	}
	if data, err = json.Marshal(t.state); err != nil || slices.Equal(data, ours) {
		return err
	}
	return s.restoreFile(file, data)
}

func decodeTrack(data []byte, folders []string) (state trackManifest, err error) {
	if err = json.Unmarshal(data, &state); err != nil {
		return trackManifest{}, err
	}
	state.Pages, err = withUnknownPages(state.Pages, folders)
	return state, err
}

// mergeTracks trusts the manifests only about pages that were uploaded whole, and on which they agree. It marks the others Local.
func mergeTracks(local, remote trackManifest) trackManifest {
	merged := remote
	if n, m := len(local.Pages), len(remote.Pages); n > 0 && (m == 0 || local.Pages[n-1].Last > remote.Pages[m-1].Last) {
		merged = local
	}
	merged.Pages = slices.Clone(remote.Pages)
	for _, ours := range local.Pages {
		i, found := slices.BinarySearchFunc(merged.Pages, ours, comparePages)
		if !found { // it is not uploaded yet, or retention has deleted it since
			ours.Local, merged.Pages = true, slices.Insert(merged.Pages, i, ours)
			continue
		}
		p := merged.Pages[i]
		p.Local = p.Local || ours.Local || p.Chunks != ours.Chunks
		p.Boot, p.Skew = max(p.Boot, ours.Boot), cmp.Or(p.Skew, ours.Skew)
		if !p.Local && ours.Condemned > p.Condemned {
			merged.Pages[i] = ours
		}
	}
	return merged
}

// forgetDeleted takes out of an outdated folder what later owners have deleted from the bucket. It would stay listed, and count
// against the limits.
func (s *Store) forgetDeleted(ctx context.Context) error {
	return inParallel(ctx, uploaders, s.trackFiles(), func(file string) error {
		if _, err := s.files.bucket.Get(ctx, file, 0, 1); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		data, _ := s.files.readLocal(file, 0, maxManifest)
		local, err := decodeTrack(data, nil)
		if damaged := err != nil; damaged || len(local.Pages) == 0 {
			return nil // load reports the damage
		}
		t := &Track{key: path.Dir(file), state: mergeTracks(local, trackManifest{})}
		s.log.Info("bucket lacks a track; keeping what the folder has of it", "file", t.key)
		if err := s.restorePages(ctx, t); err != nil {
			return err
		}
		return s.writeManifest(file, t.state)
	})
}

func (s *Store) restorePages(ctx context.Context, t *Track) error {
	for _, p := range t.state.Pages {
		if !p.Local {
			continue
		}
		if err := s.restorePage(ctx, t.pageKey(p), p); err != nil {
			return err
		}
	}
	return nil
}

// restorePage indexes a page from the chunks that exist. It is left open, so that load adds it up.
func (s *Store) restorePage(ctx context.Context, key string, p *page) error {
	if err := s.dropPartialCopies(ctx, key); err != nil {
		return err
	}
	chunks, err := s.files.summariseAll(ctx, key, nil)
	if err != nil {
		return err
	}
	p.Open, p.Condemned, p.Deleted = true, 0, 0
	return s.saveIndex(key, chunks)
}

// dropPartialCopies removes the chunks that were still open when the folder was copied, and that the bucket has in full.
func (s *Store) dropPartialCopies(ctx context.Context, key string) error {
	local, err := s.files.localChunks(key)
	if err != nil || len(local) == 0 {
		return err
	}
	remote, err := s.files.bucket.List(ctx, key)
	for _, ours := range local {
		if slices.ContainsFunc(remote, func(e Entry) bool { return e.Name == ours.Name && e.Size > ours.Size }) {
			err = errors.Join(err, s.files.root.Remove(key+"/"+ours.Name))
		}
	}
	return err
}
