//go:build !unix

package state

// AsOwner calls do.
func (Folder) AsOwner(do func() error) error { return do() }
