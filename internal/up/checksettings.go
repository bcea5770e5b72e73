package up

import (
	"context"
	"log/slog"

	"github.com/moqmesh/moqmesh/internal/up/state"
)

// CheckSettings returns why a start would refuse the settings of a folder, or the certificate that they name. It changes nothing.
func CheckSettings(ctx context.Context, folder state.Folder) error {
	_, p, err := load(Options{Folder: folder})
	if err != nil || p.Cert == "" || p.local() {
		return err
	}
	p.certs, err = p.tls().Open(ctx, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	return p.checkCertificateNames()
}
