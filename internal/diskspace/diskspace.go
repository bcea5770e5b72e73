// Package diskspace measures the space on a file system, and foresees when it will run out.
package diskspace

// Space is that of a file system, in bytes.
type Space struct {
	// Free is what a user other than root can still write. It is 0 if no file can be created.
	Free uint64
	Size uint64
}
