//go:build !unix

package acme

// lock does nothing: the folder cannot be shared here.
func (f folder) lock() (unlock func(), ok bool, err error) { return func() {}, true, nil }
