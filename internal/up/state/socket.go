package state

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"runtime"
	"syscall"
)

const socketName = "up.sock"

// ErrNotListening means that no service in the folder takes requests: none is running, or it is of release 0.4.0 or older.
var ErrNotListening = errors.New("nothing takes requests")

// Listen opens the socket on which the holder of the folder's lock takes requests. Only the folder's owner and root can reach it.
func (f Folder) Listen() (ln *net.UnixListener, err error) {
	err = f.atSocket(func(addr *net.UnixAddr) error {
		if err := os.Remove(addr.Name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if ln, err = net.ListenUnix("unix", addr); err != nil {
			return err
		}
		ln.SetUnlinkOnClose(false) // the path is valid only for now
		return os.Chmod(addr.Name, 0o600)
	})
	return ln, err
}

// Dial connects to the service that is running in the folder.
func (f Folder) Dial() (conn net.Conn, err error) {
	err = f.atSocket(func(addr *net.UnixAddr) error {
		conn, err = net.Dial("unix", addr.Name)
		return err
	})
	switch {
	case !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ECONNREFUSED):
		return conn, err
	case f.Running():
		return nil, fmt.Errorf("%w in %s: the service is still starting, or too old for this and needs a restart", ErrNotListening, f)
	}
	return nil, fmt.Errorf("%w in %s: the service is not running", ErrNotListening, f)
}

// atSocket calls use with the socket's address. An address has at most 107 bytes (unix(7)), so on Linux it leads through an open
// descriptor of the folder, whose path may be longer.
func (f Folder) atSocket(use func(*net.UnixAddr) error) error {
	dir, err := os.Open(f.Path("run"))
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }() // nothing was written
	path := dir.Name()
	if runtime.GOOS == "linux" {
		path = fmt.Sprintf("/proc/self/fd/%d", dir.Fd())
	}
	return use(&net.UnixAddr{Net: "unix", Name: path + "/" + socketName})
}
