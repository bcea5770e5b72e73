package up

import (
	"context"
	"errors"
	"log/slog"

	"github.com/moqmesh/moqmesh/internal/up/state"
)

// CheckSettings returns why a start would refuse the settings of a folder, or the certificate or the archive's folder that they
// name. It changes nothing.
func CheckSettings(ctx context.Context, folder state.Folder) error {
	_, p, err := load(Options{Folder: folder})
	if err != nil {
		return err
	}
	return errors.Join(p.locate(p.checkRecordings()).Err(), p.checkOwnCertificate(ctx))
}

// checkOwnCertificate returns why a start would refuse the certificate of tls.cert, if there is one.
func (p *layout) checkOwnCertificate(ctx context.Context) (err error) {
	if p.Cert == "" || p.local() {
		return nil
	}
	p.certs, err = p.tls().Open(ctx, slog.New(slog.DiscardHandler))
	if err != nil {
		return err
	}
	return p.checkCertificateNames()
}
