package acme

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"
)

// Shared is a store through which programs on several hosts share certificates, the account and challenges. It has the
// files of the folder under their names. Each host keeps its folder, so it has its certificates while the store is down.
type Shared interface {
	// Get returns a file. Without one the error is [fs.ErrNotExist].
	Get(ctx context.Context, name string) ([]byte, error)
	Put(ctx context.Context, name string, content []byte) error
	Delete(ctx context.Context, name string) error
	// TryLock makes this the only host that asks the authority, for at most life. It returns fsutil.ErrLocked while
	// another one does.
	TryLock(ctx context.Context, life time.Duration) (unlock func(), err error)
}

// lockLife is how long a host that is lost during an order holds up the others.
const lockLife = orderTimeout + time.Minute

// Share connects the folder with those of other hosts; nil disconnects it.
func (m *Manager) Share(s Shared) {
	if s == nil {
		m.shared.Store(nil)
	} else {
		m.shared.Store(&s)
	}
	m.wake()
}

// sharedStore returns the store of Share; nil = none.
func (m *Manager) sharedStore() Shared {
	if s := m.shared.Load(); s != nil {
		return *s
	}
	return nil
}

// exchangeAll exchanges the certificates of all names. A failure is reported once it keeps a certificate from being renewed.
func (m *Manager) exchangeAll(ctx context.Context) {
	for _, name := range *m.names.Load() {
		if err := m.exchange(ctx, name); err != nil {
			m.cfg.Log.Debug("certificate not exchanged with the other hosts", "name", name, "err", err)
			return
		}
	}
}

// exchange copies the better certificate of a name from the shared store into the folder, or the other way round.
func (m *Manager) exchange(ctx context.Context, name string) error {
	shared := m.sharedStore()
	if shared == nil {
		return nil
	}
	file := name + ".pem"
	theirs, err := shared.Get(ctx, file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	ours, _ := os.ReadFile(m.folder.path(file)) // one that cannot be read is the worse
	switch {
	case bytes.Equal(ours, theirs):
		return nil
	case m.better(name, ours, theirs):
		return shared.Put(ctx, file, ours)
	case m.better(name, theirs, ours):
		return m.folder.write(file, theirs)
	}
	return nil
}

// better reports whether one file of a certificate is to replace another: it is usable, and from our authority or newer.
func (m *Manager) better(name string, one, other []byte) bool {
	a, err := parsePair(one, name)
	if err != nil {
		return false
	}
	b, err := parsePair(other, name)
	if err != nil {
		return true
	}
	firstLine := []byte(issuedBy + m.cfg.Directory + "\n")
	if ours := bytes.HasPrefix(one, firstLine); ours != bytes.HasPrefix(other, firstLine) {
		return ours
	}
	return a.Leaf.NotBefore.After(b.Leaf.NotBefore)
}

// lock makes this the only program on all hosts that asks the authority, and fetches what the last one has left for a name.
// It returns fsutil.ErrLocked while another one does.
func (m *Manager) lock(ctx context.Context, name string) (unlock func(), err error) {
	unlockFolder, err := m.folder.lock()
	shared := m.sharedStore()
	if err != nil || shared == nil {
		return unlockFolder, err
	}
	unlockShared, err := shared.TryLock(ctx, lockLife)
	if err != nil {
		unlockFolder()
		return nil, err
	}
	if err := errors.Join(m.exchange(ctx, name), m.exchangeAccount(ctx, shared)); err != nil {
		unlockShared()
		unlockFolder()
		return nil, err
	}
	return func() {
		_ = m.exchange(ctx, name) // the next round repeats it
		unlockShared()
		unlockFolder()
	}, nil
}

// exchangeAccount gives all hosts one account, since only the account of a certificate may name it as replaced
// (RFC 9773, section 5). The caller holds both locks.
func (m *Manager) exchangeAccount(ctx context.Context, shared Shared) error {
	const file = "account.key"
	theirs, err := shared.Get(ctx, file)
	if err == nil {
		return m.folder.write(file, theirs)
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if _, err := m.folder.accountKey(); err != nil {
		return err
	}
	ours, err := os.ReadFile(m.folder.path(file))
	if err != nil {
		return err
	}
	return shared.Put(ctx, file, ours)
}

// present publishes what the authority wants to read at a name. The authority may connect to any host that has the name.
func (m *Manager) present(ctx context.Context, name, keyAuthorization string) error {
	if err := m.folder.write(name+".challenge", []byte(keyAuthorization)); err != nil {
		return err
	}
	if shared := m.sharedStore(); shared != nil {
		return shared.Put(ctx, name+".challenge", []byte(keyAuthorization))
	}
	return nil
}

// withdraw undoes present.
func (m *Manager) withdraw(ctx context.Context, name string) error {
	err := os.Remove(m.folder.path(name + ".challenge"))
	if shared := m.sharedStore(); shared != nil {
		err = errors.Join(err, shared.Delete(context.WithoutCancel(ctx), name+".challenge"))
	}
	return err
}

// challenge returns what the authority wants to read at a name; "" = nothing. The shared store comes first, since a
// program that was killed leaves its last challenge in the folder. Anybody can make this call, so the store gets one
// query at a time for each of our names.
func (m *Manager) challenge(name string) string {
	shared := m.sharedStore()
	if shared == nil || !slices.Contains(*m.names.Load(), name) {
		return m.folder.challenge(name)
	}
	said, err, _ := m.challenges.Do(name, func() (any, error) {
		return shared.Get(context.Background(), name+".challenge")
	})
	if err != nil {
		return m.folder.challenge(name)
	}
	return string(said.([]byte))
}
