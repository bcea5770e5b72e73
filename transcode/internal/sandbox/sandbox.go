// Package sandbox starts a program that handles untrusted input, with as few rights as Linux can leave it.
//
// Go cannot run code between fork and exec. So [Policy.Command] starts the calling program again as a launcher, which restricts
// itself and then executes the real program. The launcher runs in this package's init function, so any program or test that
// imports the package can use it.
package sandbox

import "slices"

// Mechanism is one way in which the kernel restricts a program.
type Mechanism string

// The mechanisms, by their names in logs and metrics.
const (
	// Landlock denies access to all files except the program and its libraries.
	Landlock Mechanism = "landlock"
	// Seccomp denies the network, access to other processes, and changes to the attributes of files.
	Seccomp Mechanism = "seccomp"
	// NoPrivileges drops all capabilities and inherited file descriptors, and disables setuid programs.
	NoPrivileges Mechanism = "no_privileges"
	// Nice lowers the CPU priority.
	Nice Mechanism = "nice"
	// OOMScore makes the program the first that the kernel kills when memory runs out.
	OOMScore Mechanism = "oom_score"
)

var (
	// Isolation lists the mechanisms that deny something, and can therefore break a program.
	Isolation = []Mechanism{Landlock, Seccomp, NoPrivileges}
	// Priority lists the mechanisms that only let other processes come first.
	Priority = []Mechanism{Nice, OOMScore}
	// All lists every mechanism.
	All = slices.Concat(Isolation, Priority)
)

// Policy says how a program is restricted. On Linux, no policy lets it write data to regular files or dump core.
type Policy struct {
	// Mechanisms are applied in full. If one cannot be applied, the program does not start.
	Mechanisms []Mechanism
	// Allow lists further files and folders that the program may read and execute. Those below /dev it may also write and control.
	Allow []string
	// Memory limits the data of each process, in bytes; 0 = no limit.
	Memory int64
	// Nicer is added to the nice value that the mechanism Nice gives a program.
	Nicer int
}

// Has reports whether the policy applies a mechanism.
func (p Policy) Has(m Mechanism) bool { return slices.Contains(p.Mechanisms, m) }

// Without returns a copy of the policy that lacks some mechanisms.
func (p Policy) Without(unwanted ...Mechanism) Policy {
	p.Mechanisms = slices.DeleteFunc(slices.Clone(p.Mechanisms), func(m Mechanism) bool { return slices.Contains(unwanted, m) })
	return p
}
