package gauge

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// optionTimestamps is TCPI_OPT_TIMESTAMPS.
const optionTimestamps = 1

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
	info = tcpInfo{
		segments: state.Segs_in, outOfOrder: state.Rcv_ooopack, unansweredProbes: int(state.Probes),
		minRTT:  time.Duration(min(state.Min_rtt, state.Rtt)) * time.Microsecond, // without a sample, the first is the highest number
		silence: time.Duration(state.Last_data_recv) * time.Millisecond,
	}
	if state.Options&optionTimestamps != 0 { // without them, the value is the time in which a whole window arrives
		info.echoRTT = time.Duration(state.Rcv_rtt) * time.Microsecond
	}
	return info, true
}
