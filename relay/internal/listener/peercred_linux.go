package listener

import (
	"net"

	"golang.org/x/sys/unix"
)

// peerOf asks the kernel who is at the other end of a Unix socket. Over TCP nobody
// asks: ok is true with nothing known.
func peerOf(c net.Conn) (who credentials, ok bool) {
	u, isUnix := c.(*net.UnixConn)
	if !isUnix {
		return who, true
	}
	raw, err := u.SyscallConn()
	if err != nil {
		return who, false
	}
	var cred *unix.Ucred
	failed := raw.Control(func(fd uintptr) { cred, err = unix.GetsockoptUcred(int(fd), unix.SOL_SOCKET, unix.SO_PEERCRED) })
	if failed != nil || err != nil {
		return who, false
	}
	return credentials{cred.Uid, cred.Gid, cred.Pid}, true
}
