//go:build unix

package state

import (
	"fmt"
	"os"
	"syscall"
)

// checkOwner refuses the folder of another user, who could not read the files that this process would write.
func checkOwner(dir string) error {
	if info, err := os.Stat(dir); err == nil {
		if stat, ok := info.Sys().(*syscall.Stat_t); ok && int(stat.Uid) != os.Geteuid() {
			return fmt.Errorf("%s belongs to another user: use 'systemctl start moqmesh-up' if it is the service's folder, or take it over with 'chown -R %d %[1]s'", dir, os.Geteuid())
		}
	}
	return nil
}
