package store

import (
	"context"
	"errors"
	"io/fs"
)

// SaveWithdrawals keeps the archive's copy of the control API's withdrawals wherever the recordings are, so that it lasts as long.
func (s *Store) SaveWithdrawals(doc []byte) error {
	if err := s.files.replace(withdrawalsFile, doc); err != nil {
		return s.writeFailed(err)
	}
	s.upload(upload{key: withdrawalsFile})
	return nil
}

// Withdrawals returns what SaveWithdrawals was given last, or fs.ErrNotExist.
func (s *Store) Withdrawals() ([]byte, error) {
	return s.files.readLocal(withdrawalsFile, 0, maxManifest)
}

// restoreWithdrawals takes the bucket's copy, unless the folder has one and is not outdated.
func (s *Store) restoreWithdrawals(ctx context.Context, outdated bool) error {
	if !outdated && s.files.has(withdrawalsFile) {
		return nil
	}
	doc, err := s.files.bucket.Get(ctx, withdrawalsFile, 0, maxManifest)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	return s.files.replace(withdrawalsFile, doc)
}
