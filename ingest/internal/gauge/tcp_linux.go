package gauge

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// readTCPInfo reads TCP_INFO (include/uapi/linux/tcp.h). Kernels before 5.4 leave the segments out of order at 0.
func readTCPInfo(conn *net.TCPConn) (info tcpInfo, ok bool) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return info, false
	}
	var state *unix.TCPInfo
	closed := raw.Control(func(fd uintptr) { state, err = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO) })
	if closed != nil || err != nil || state.Segs_in == 0 { // sandboxes such as gVisor count nothing
		return info, false
	}
	return tcpInfo{
		segments: state.Segs_in, outOfOrder: state.Rcv_ooopack, bytesAcked: state.Bytes_acked, unansweredProbes: int(state.Probes),
		rtt: time.Duration(state.Rtt) * time.Microsecond, minRTT: time.Duration(min(state.Min_rtt, state.Rtt)) * time.Microsecond,
		silence: time.Duration(state.Last_data_recv) * time.Millisecond,
	}, true
}
