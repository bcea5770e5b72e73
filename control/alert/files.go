package alert

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
)

// Read sets cfg.URL and cfg.Secret from the first lines of their files; secretFile may be "". If the URL file is empty,
// cfg.URL stays empty and a warning says so. Errors do not contain the contents of the files.
func Read(cfg Config, urlFile, secretFile string) (_ Config, warnings []string, err error) {
	var open bool
	if cfg.URL, open, err = firstLine(urlFile); err != nil {
		return cfg, nil, err
	}
	if open {
		warnings = append(warnings, urlFile+" can be read by everybody; want mode 600")
	}
	if cfg.URL == "" {
		return cfg, append(warnings, urlFile+" is empty: alerts are only logged"), nil
	}
	if secretFile == "" {
		return cfg, warnings, nil
	}
	text, open, err := firstLine(secretFile)
	if err != nil {
		return cfg, nil, err
	}
	if open {
		warnings = append(warnings, secretFile+" can be read by everybody; want mode 600")
	}
	if cfg.Secret, err = parseSecret(text); err != nil {
		return cfg, nil, fmt.Errorf("%s: %w", secretFile, err)
	}
	return cfg, warnings, nil
}

// firstLine also reports whether others can read the file. Its group may: systemd passes credentials that way.
func firstLine(name string) (line string, open bool, err error) {
	f, err := os.Open(name)
	if err != nil {
		return "", false, text.FileError(err)
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return "", false, err
	}
	doc, err := io.ReadAll(io.LimitReader(f, 8<<10))
	if err != nil {
		return "", false, err
	}
	return text.FirstLine(doc), info.Mode().Perm()&0o007 != 0, nil
}

// parseSecret reads a secret in the form of Standard Webhooks.
func parseSecret(text string) ([]byte, error) {
	secret, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(text, "whsec_"))
	if err != nil || len(secret) < 24 || len(secret) > 64 {
		return nil, errors.New("want whsec_ and the base64 of 24 to 64 bytes, as of: openssl rand -base64 32")
	}
	return secret, nil
}
