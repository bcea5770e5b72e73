//go:build unix

package acme

import (
	"errors"
	"os"
	"syscall"
)

// lock makes this the only program that asks the authority, until unlock; ok is false while another one does. The system
// takes the lock from a program that has ended, however it did.
func (f folder) lock() (unlock func(), ok bool, err error) {
	file, err := os.OpenFile(f.path("lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, false, err
	}
	switch err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB); {
	case errors.Is(err, syscall.EWOULDBLOCK):
		file.Close()
		return nil, false, nil
	case err != nil:
		file.Close()
		return nil, false, err
	}
	return func() { file.Close() }, true, nil
}
