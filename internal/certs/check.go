package certs

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/text"
)

// CheckPairs returns an error for each certificate file that cannot be used with the key file at the same position.
func CheckPairs(certFiles, keyFiles []string) (errs []error) {
	for i := range min(len(certFiles), len(keyFiles)) {
		cert, certErr := config.ReadFile(certFiles[i])
		key, keyErr := config.ReadFile(keyFiles[i])
		_, pairErr := tls.X509KeyPair(cert, key)
		if err := cmp.Or(certErr, keyErr, pairErr); err != nil {
			errs = append(errs, fmt.Errorf("read %s with %s: %w", text.FileName(certFiles[i]), text.FileName(keyFiles[i]), err))
		}
	}
	return errs
}

// CheckRoots returns an error for each file that holds no certificate of an authority.
func CheckRoots(files []string) (errs []error) {
	for _, name := range files {
		pem, err := config.ReadFile(name)
		if err != nil {
			errs = append(errs, fmt.Errorf("read the CA file: %w", err))
		} else if !x509.NewCertPool().AppendCertsFromPEM(pem) {
			errs = append(errs, fmt.Errorf("%s holds no certificate in PEM form", name))
		}
	}
	return errs
}
