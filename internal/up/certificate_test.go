package up

import (
	"sync"
	"testing"

	"github.com/moqmesh/moqmesh/internal/up/state"
)

// A new certificate makes both the front and a change of the layout write the files.
func TestCertificateIsSharedTwiceAtOnce(t *testing.T) {
	o := Options{Folder: state.Folder(t.TempDir()), Flags: map[string]string{"name": "live.example"}}
	check(t, o.Folder.MakeSubfolders())
	_, p, err := load(o)
	check(t, err)
	m := newMachine(o).with(p)
	check(t, m.openCertificate(t.Context(), p, nil)) // it orders none, so each call writes a new self-signed one
	var sharing sync.WaitGroup
	for range 16 {
		sharing.Go(func() {
			if err := m.shareCertificate(); err != nil {
				t.Error(err)
			}
		})
	}
	sharing.Wait()
}
