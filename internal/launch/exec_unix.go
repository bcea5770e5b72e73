//go:build unix

package launch

import (
	"errors"
	"os"
	"syscall"
)

// Exec replaces this program with another in the same process, whose children go on running. It needs [Main], and returns only if
// it fails. environ returns the new environment, and is called while no child can start. It can have files stay open by
// passing them to inherit, which returns their descriptors in the new program, or 0 for nil or a closed file.
func Exec(program string, args []string, environ func(inherit func(*os.File) int) ([]string, error)) (err error) {
	if !ownsMainThread.Load() {
		return errors.New("this program cannot replace itself")
	}
	var copies []int
	var copyErr error
	inherit := func(f *os.File) (copied int) {
		raw, err := f.SyscallConn() // unlike Fd, it leaves the file non-blocking
		if err != nil {
			return 0
		}
		_ = raw.Control(func(fd uintptr) { // it fails only for a closed file
			if copied, err = syscall.Dup(int(fd)); err == nil { // a copy is not closed on exec (dup(2))
				copies = append(copies, copied)
			}
			copyErr = errors.Join(copyErr, err)
		})
		return copied
	}
	onLastingThread(func() {
		var env []string
		env, err = environ(inherit)
		if err = errors.Join(err, copyErr); err == nil {
			err = syscall.Exec(program, args, env)
		}
		for _, fd := range copies {
			err = errors.Join(err, syscall.Close(fd))
		}
	}, func() {})
	return err
}

// Inherited returns a file that the program before [Exec] has left open; nil for the descriptor 0. Children do not get it.
func Inherited(fd int, name string) *os.File {
	if fd == 0 {
		return nil
	}
	syscall.CloseOnExec(fd)
	return os.NewFile(uintptr(fd), name)
}
