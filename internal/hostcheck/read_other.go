//go:build !linux

package hostcheck

import "os"

// Read only reads the environment here.
func Read() (Readings, error) {
	return Readings{GSODisabled: gsoDisabled(os.Getenv("QUIC_GO_DISABLE_GSO"))}, nil
}
