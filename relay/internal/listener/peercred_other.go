//go:build !linux

package listener

import "net"

// peerOf knows nobody here: lists that allow only some let nobody in.
func peerOf(net.Conn) (who credentials, ok bool) {
	return credentials{uid: ^uint32(0), gid: ^uint32(0)}, true
}
