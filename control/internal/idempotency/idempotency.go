// Package idempotency has the rules of the header Idempotency-Key (draft-ietf-httpapi-idempotency-key-header): what a
// key is, which requests are the same, and how an answer is kept so that only its caller can read it.
package idempotency

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"strings"
)

// Header is the name of the request header.
const Header = "Idempotency-Key"

// MaxKey is the longest key, in characters.
const MaxKey = 255

// Errors of keys.
var (
	ErrKey    = fmt.Errorf("want one %s of 1 to %d printable ASCII characters, such as a UUID", Header, MaxKey)
	ErrReused = errors.New("this " + Header + " was used for another request, or with another credential")
)

// ParseKey returns the key in the value of the header. The draft's section "Syntax" makes it a string in quotes
// (RFC 8941, section 3.3.3). Most clients leave the quotes out, which means the same key.
func ParseKey(value string) (string, error) {
	key := value
	if strings.HasPrefix(value, `"`) {
		key = unquote(value)
	}
	if key == "" || len(key) > MaxKey || strings.ContainsFunc(key, func(r rune) bool { return r < ' ' || r > '~' }) {
		return "", ErrKey
	}
	return key, nil
}

// unquote returns the content of a structured field's string; "" = it is malformed.
func unquote(value string) string {
	var key []byte
	for i := 1; i < len(value); i++ {
		switch value[i] {
		case '"':
			if i < len(value)-1 {
				return ""
			}
			return string(key)
		case '\\':
			i++
			if i == len(value) || value[i] != '"' && value[i] != '\\' {
				return ""
			}
		}
		key = append(key, value[i])
	}
	return ""
}

// Request is a call with a key.
type Request struct {
	Caller     string // keys of different callers have nothing to do with each other
	Credential string // the secret with which the caller has identified itself
	Key        string
	Path       string
	Query      url.Values
	Body       []byte // JSON, or empty
}

// ID identifies the caller's key, and does not reveal it.
func (r Request) ID() string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q", r.Caller, r.Key))
	return hex.EncodeToString(sum[:])
}

// Seal encrypts an answer. Only the same request, with the same credential, can open it.
func (r Request) Seal(answer []byte) (string, error) {
	aead, err := r.cipher()
	if err != nil {
		return "", err
	}
	return base64.RawStdEncoding.EncodeToString(aead.Seal(nil, nil, answer, r.fingerprint())), nil
}

// Open returns an answer that Seal has encrypted. ErrReused: that was for another request.
func (r Request) Open(sealed string) ([]byte, error) {
	aead, err := r.cipher()
	if err != nil {
		return nil, err
	}
	encrypted, err := base64.RawStdEncoding.DecodeString(sealed)
	if err != nil {
		return nil, fmt.Errorf("read a saved answer: %w", err)
	}
	answer, err := aead.Open(nil, nil, encrypted, r.fingerprint())
	if err != nil {
		return nil, ErrReused
	}
	return answer, nil
}

// cipher derives its key from the credential. The credential must not be the key of an HMAC: that replaces a long key
// by its SHA-256, which the store has.
func (r Request) cipher() (cipher.AEAD, error) {
	key, err := hkdf.Key(sha256.New, []byte(r.Credential), []byte(r.ID()), "moqmesh answer "+r.Key, 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// fingerprint is the same for requests that differ only in spacing, or in the order of fields and parameters.
func (r Request) fingerprint() []byte {
	return fmt.Appendf(nil, "%q %q %s", r.Path, r.Query.Encode(), canonical(r.Body))
}

// canonical returns one spelling of a JSON document, and anything else as it is.
func canonical(doc []byte) []byte {
	var v any
	in := json.NewDecoder(bytes.NewReader(doc))
	in.UseNumber()
	if !json.Valid(doc) || in.Decode(&v) != nil {
		return doc
	}
	sorted, err := json.Marshal(v)
	if err != nil {
		return doc
	}
	return sorted
}
