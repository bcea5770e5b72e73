package store

import (
	"context"
	"encoding/json"
	"path"
	"slices"
)

// restore adds the manifests in the bucket to the folder. Chunks and indexes stay where they are. outdated says that the
// bucket has been written since this folder last owned it.
func (s *Store) restore(ctx context.Context, outdated bool) error {
	if err := s.restoreWithdrawals(ctx, outdated); err != nil {
		return err
	}
	broadcasts, err := s.files.remoteFolders(ctx, "")
	if err != nil {
		return err
	}
	const runsAtOnce = 8 // of each broadcast
	return inParallel(ctx, uploaders, broadcasts, func(broadcast string) error {
		runs, err := s.files.remoteFolders(ctx, broadcast)
		if err != nil {
			return err
		}
		return inParallel(ctx, runsAtOnce, runs, func(id string) error { return s.restoreRun(ctx, broadcast+"/"+id, outdated) })
	})
}

// remoteFolders lists those folders in the bucket that an archive may have made.
func (f *files) remoteFolders(ctx context.Context, key string) (names []string, err error) {
	entries, err := f.bucket.List(ctx, key)
	return folderNames(entries), err
}

func folderNames(entries []Entry) (names []string) {
	for _, e := range entries {
		if e.Folder && validFolder(e.Name) {
			names = append(names, e.Name)
		}
	}
	return names
}

func (s *Store) restoreRun(ctx context.Context, key string, outdated bool) error {
	entries, err := s.files.bucket.List(ctx, key)
	has := func(name string) bool {
		return slices.ContainsFunc(entries, func(e Entry) bool { return e.Name == name })
	}
	switch tombstone := key + "/" + tombstoneFile; {
	case err != nil || s.files.has(tombstone):
		return err
	case has(tombstoneFile):
		return s.restoreFile(tombstone, nil)
	case !has(runFile):
		return nil // it is somebody else's folder
	}
	err = s.restoreRunFile(ctx, key+"/"+runFile, outdated)
	for _, name := range folderNames(entries) {
		if err == nil {
			err = s.restoreTrack(ctx, key+"/"+name)
		}
	}
	return err
}

// restoreRunFile copies the manifest of a run, unless that in the folder has come as far.
func (s *Store) restoreRunFile(ctx context.Context, key string, outdated bool) error {
	data, err := s.files.bucket.Get(ctx, key, 0, maxManifest)
	if err != nil {
		return err
	}
	var local, remote runManifest
	if s.readManifest(key, &local) != nil ||
		json.Unmarshal(data, &remote) == nil && remote.follows(local, outdated) {
		return s.restoreFile(key, data)
	}
	return nil
}

func (s *Store) restoreFile(key string, data []byte) error {
	if err := s.files.makeFolder(path.Dir(key)); err != nil {
		return err
	}
	return s.files.replace(key, data)
}

// follows reports whether a manifest is a later version than another. If they do not show that, it returns assumed.
func (m runManifest) follows(other runManifest, assumed bool) bool {
	switch {
	case m.Aired != other.Aired:
		return m.Aired > other.Aired
	case m.Ended != other.Ended:
		return m.Ended
	}
	return assumed
}
