package listener

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"

	"github.com/moqmesh/moqmesh/relay/conf"
)

// ListenUnix opens a Unix socket with mode 0666, and replaces an old one at that path.
func ListenUnix(path string) (net.Listener, error) {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, os.ErrNotExist):
	case err != nil:
		return nil, err
	case info.Mode().Type() != os.ModeSocket:
		return nil, fmt.Errorf("%s is there already and is no socket", path)
	default:
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}
	ln, err := net.Listen("unix", path)
	if err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o666); err != nil {
		ln.Close()
		return nil, err
	}
	return ln, nil
}

// Allowed reports whether the allow lists admit the process at the other end of a connection, and logs those that they reject.
func Allowed(c net.Conn, lists conf.UnixAllow, log *slog.Logger) bool {
	who, ok := peerOf(c)
	if !ok || !allowed(lists, who) {
		log.Info("unix connection rejected by allow list", "uid", who.uid, "gid", who.gid, "pid", who.pid)
		return false
	}
	return true
}

// credentials identify the process at the other end of a Unix socket.
type credentials struct {
	uid, gid uint32
	pid      int32 // 0 = unknown
}

// allowed reports whether every list that is not empty names the process.
func allowed(a conf.UnixAllow, who credentials) bool {
	return (len(a.UID) == 0 || slices.Contains(a.UID, who.uid)) &&
		(len(a.GID) == 0 || slices.Contains(a.GID, who.gid)) &&
		(len(a.PID) == 0 || who.pid != 0 && slices.Contains(a.PID, who.pid))
}
