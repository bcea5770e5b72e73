package acme

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/fsutil"
)

// folder holds, readable by their owner alone:
//
//	NAME.pem        the directory of the authority that issued it, key and certificate chain
//	NAME.challenge  what the authority wants to read at that host while it checks
//	NAME.refused    when it last said no
//	account.key     key of the account
//	lock            held by the program that asks the authority
type folder string

func (f folder) path(name string) string { return filepath.Join(string(f), name) }

// open creates the folder if it is not there.
func (f folder) open() error { return os.MkdirAll(string(f), 0o700) }

// read returns the certificate of a name and when it was written. Without one the error is fs.ErrNotExist.
func (f folder) read(name string) (*tls.Certificate, time.Time, error) {
	info, err := os.Stat(f.path(name + ".pem"))
	if err != nil {
		return nil, time.Time{}, err
	}
	text, err := os.ReadFile(f.path(name + ".pem"))
	if err != nil {
		return nil, time.Time{}, err
	}
	cert, err := parsePair(text, name)
	if err != nil {
		return nil, time.Time{}, fmt.Errorf("%s: %w", f.path(name+".pem"), err)
	}
	return &cert, info.ModTime(), nil
}

// parsePair reads a key and its certificate, which has to be for name.
func parsePair(text []byte, name string) (tls.Certificate, error) {
	cert, err := tls.X509KeyPair(text, text)
	if err == nil {
		err = cert.Leaf.VerifyHostname(name)
	}
	return cert, err
}

// issuedBy begins the first line of a certificate's file. Readers of PEM skip it.
const issuedBy = "Issued by "

// issuer returns the directory of the authority that the certificate of a name is from; "" = unknown.
func (f folder) issuer(name string) string {
	text, _ := os.ReadFile(f.path(name + ".pem"))
	line, _, _ := strings.Cut(string(text), "\n")
	if directory, ok := strings.CutPrefix(line, issuedBy); ok {
		return directory
	}
	return ""
}

// room is what is reserved for a certificate.
const room = 32 << 10

// reserve takes the room for a certificate, so that none is asked for that a full disk would lose. keep replaces the file
// of the name, drop gives the room back.
func (f folder) reserve(name, directory string) (keep func(chain, key []byte) error, drop func(), err error) {
	file, err := fsutil.Create(f.path(name+".pem"), fsutil.Options{Mode: 0o600})
	if err != nil {
		return nil, nil, err
	}
	if _, err = file.Write(make([]byte, room)); err == nil {
		err = file.Sync()
	}
	if err != nil {
		file.Discard()
		return nil, nil, err
	}
	return func(chain, key []byte) error {
		text := fmt.Appendf(nil, "%s%s\n%s%s", issuedBy, directory, key, chain)
		if _, err := parsePair(text, name); err != nil {
			return fmt.Errorf("%w: %w", errUnusable, err)
		}
		if _, err := file.WriteAt(text, 0); err != nil {
			return err
		}
		if err := file.Truncate(int64(len(text))); err != nil {
			return err
		}
		return file.Commit()
	}, file.Discard, nil
}

// newKey returns a key and its PEM form.
func newKey() (*ecdsa.PrivateKey, []byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	der, err := x509.MarshalPKCS8PrivateKey(key)
	return key, pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), err
}

// accountKey returns the key of the account, a new one the first time. The caller holds the lock.
func (f folder) accountKey() (crypto.Signer, error) {
	at := f.path("account.key")
	text, err := os.ReadFile(at)
	if errors.Is(err, fs.ErrNotExist) {
		key, text, err := newKey()
		if err == nil {
			err = f.write("account.key", text)
		}
		return key, err
	}
	if err != nil {
		return nil, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return nil, fmt.Errorf("%s holds no key in PEM form", at)
	}
	key, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	signer, ok := key.(crypto.Signer)
	if err != nil || !ok {
		return nil, fmt.Errorf("%s holds no private key: %w", at, err)
	}
	return signer, nil
}

// write replaces a file as a whole.
func (f folder) write(name string, text []byte) error {
	return fsutil.WriteFile(f.path(name), text, fsutil.Options{Mode: 0o600})
}

// lock makes this the only program that asks the authority, until unlock. It returns fsutil.ErrLocked while another
// one does. On a system without locks, the folder cannot be shared.
func (f folder) lock() (unlock func(), err error) {
	file, err := os.OpenFile(f.path("lock"), os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := fsutil.TryLock(file, fsutil.Exclusive); err != nil && !errors.Is(err, errors.ErrUnsupported) {
		return nil, errors.Join(err, file.Close())
	}
	return func() { _ = file.Close() }, nil
}

// challenge returns what the authority wants to read at a host; "" = nothing.
func (f folder) challenge(name string) string {
	text, _ := os.ReadFile(f.path(name + ".challenge"))
	return string(text)
}

// refused returns when the authority last said no, the latest last.
func (f folder) refused(name string) (times []time.Time) {
	text, _ := os.ReadFile(f.path(name + ".refused"))
	for line := range strings.FieldsSeq(string(text)) {
		if at, err := time.Parse(time.RFC3339, line); err == nil {
			times = append(times, at)
		}
	}
	return times
}

// refuse records that it did.
func (f folder) refuse(name string, now time.Time) error {
	var text strings.Builder
	times := append(f.refused(name), now)
	for _, at := range times[max(0, len(times)-mostRefused):] {
		fmt.Fprintln(&text, at.UTC().Format(time.RFC3339))
	}
	return f.write(name+".refused", []byte(text.String()))
}
