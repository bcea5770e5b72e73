//go:build !unix

package backup

func (*target) handOver() error { return nil }
