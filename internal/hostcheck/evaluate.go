// Package hostcheck compares the limits of the operating system with the needs of a relay's configuration, and names
// the command that fixes a shortage. [Read] reads the limits, [Evaluate] compares them.
package hostcheck

import (
	"fmt"
	"strconv"
	"strings"
)

// Readings are the limits of this process and the kernel. Zero values are unknown and not compared.
type Readings struct {
	OpenFiles     uint64 // soft RLIMIT_NOFILE
	ReceiveBuffer int64  // net.core.rmem_max, bytes
	SendBuffer    int64  // net.core.wmem_max, bytes
	Kernel        string // release, such as "6.1.0-13-amd64"
	GSODisabled   bool   // QUIC_GO_DISABLE_GSO is set
}

// FilesForClients returns the number of open files that clients may use, so that enough remain for the relay itself; 0
// = unknown.
func (r Readings) FilesForClients() uint64 { return r.OpenFiles - min(reservedFiles, r.OpenFiles/2) }

// Demand is what the configuration needs.
type Demand struct {
	Sessions uint64 // sessions at a time; 0 = no limit
	GSO      bool   // segmentation offload is wanted
}

// Finding is a shortage.
type Finding struct {
	Check string `json:"check"` // name of the limit, such as "open files"
	Text  string `json:"text"`  // the limit and the need
	Cure  string `json:"cure"`  // command to run or line to add
}

// String gives text and cure on one line.
func (f Finding) String() string { return f.Check + ": " + f.Text + "; cure: " + f.Cure }

const (
	// socketBuffer is what quic-go asks for in each direction.
	socketBuffer = 7168 << 10
	// reservedFiles leaves room for listeners, peers, logs, keys and the runtime.
	reservedFiles = 128
	// unboundedFiles is wanted when nothing bounds the sessions.
	unboundedFiles = 4096
	// gsoKernel is the oldest kernel on which quic-go uses segmentation offload.
	gsoKernel = 5
)

// Evaluate returns the shortages, the worst first.
func Evaluate(r Readings, d Demand) []Finding {
	var out []Finding
	out = append(out, openFiles(r.OpenFiles, d.Sessions)...)
	out = append(out, buffer("receive buffer", "net.core.rmem_max", r.ReceiveBuffer)...)
	out = append(out, buffer("send buffer", "net.core.wmem_max", r.SendBuffer)...)
	if d.GSO {
		out = append(out, offload(r)...)
	}
	return out
}

// openFiles assumes one file for each session: QUIC sessions share a socket, but WebSocket and TCP sessions do not, and
// clients choose.
func openFiles(have, sessions uint64) []Finding {
	want, why := uint64(unboundedFiles), "no limits.sessions is set"
	if sessions > 0 {
		want = max(sessions, sessions+reservedFiles) // saturates
		why = fmt.Sprintf("limits.sessions is %d", sessions)
	}
	if have == 0 || have >= want {
		return nil
	}
	return []Finding{{
		Check: "open files",
		Text:  fmt.Sprintf("the limit is %d, want at least %d (%s)", have, want, why),
		Cure:  fmt.Sprintf("ulimit -n %d, or LimitNOFILE=%d in the systemd unit", want, want),
	}}
}

func buffer(check, key string, have int64) []Finding {
	if have == 0 || have >= socketBuffer {
		return nil
	}
	return []Finding{{
		Check: check,
		Text:  fmt.Sprintf("%s is %d, QUIC wants %d: packets are lost in bursts", key, have, socketBuffer),
		Cure:  fmt.Sprintf("sysctl -w %s=%d", key, socketBuffer),
	}}
}

func offload(r Readings) []Finding {
	const check = "segmentation offload"
	if r.GSODisabled {
		return []Finding{{check, "turned off by QUIC_GO_DISABLE_GSO although quic.gso is on",
			"unset QUIC_GO_DISABLE_GSO, or set quic.gso = false to say so"}}
	}
	major, _, _ := strings.Cut(r.Kernel, ".")
	if n, err := strconv.Atoi(major); err == nil && n < gsoKernel {
		return []Finding{{check, "kernel " + r.Kernel + " is too old for it, sending costs more",
			fmt.Sprintf("run on Linux %d or newer", gsoKernel)}}
	}
	return nil
}

// gsoDisabled parses the variable like quic-go.
func gsoDisabled(v string) bool {
	off, err := strconv.ParseBool(v)
	return err == nil && off
}
