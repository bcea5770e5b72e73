package auth

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/moqmesh/moqmesh/token"
)

// The codes of refusals, beside those of package token.
const (
	CodeNoCredential = "no-credential"       // nothing presented, and no public rule
	CodeTokenUnasked = "token-unasked"       // a token, and only public rules to judge it
	CodeTwoTokens    = "two-tokens"          // the URL and SETUP hold different tokens
	CodeCertificate  = "certificate-expired" // the client certificate is past notAfter
	CodePath         = "path-not-covered"    // the credential grants nothing at the dialled path
	CodeRole         = "role-not-granted"    // not what the session says it will do
	CodeUpstream     = "upstream"            // a service that decides gave no usable answer, or keys could not be read
	CodeRefused      = "refused"             // the service at auth.url said no
)

// Codes returns every code of a Refusal, for metrics that start at zero.
func Codes() []string {
	codes := []string{CodeNoCredential, CodeTokenUnasked, CodeTwoTokens, CodeCertificate, CodePath, CodeRole, CodeUpstream, CodeRefused}
	for _, c := range token.Codes {
		codes = append(codes, string(c))
	}
	return codes
}

// Refusal is the error for a connection that is refused.
type Refusal struct {
	// Status is the HTTP status: 401 refused, 403 the declared role is not granted, 502 keys or the
	// service that decides could not be reached.
	Status int
	// Code is one of Codes. Clients see it.
	Code string
	// Err is the full reason, for the log. It holds no credential.
	Err error
}

func (r *Refusal) Error() string { return fmt.Sprintf("%s: %v", r.Code, r.Err) }

// Unwrap returns the full reason.
func (r *Refusal) Unwrap() error { return r.Err }

func refuse(code, format string, args ...any) *Refusal {
	status := http.StatusUnauthorized
	switch code {
	case CodeRole:
		status = http.StatusForbidden
	case CodeUpstream:
		status = http.StatusBadGateway
	}
	return &Refusal{Status: status, Code: code, Err: fmt.Errorf(format, args...)}
}

// refusal converts an error of any source.
func refusal(err error) *Refusal {
	if r, ok := errors.AsType[*Refusal](err); ok {
		return r
	}
	if te, ok := errors.AsType[*token.Error](err); ok {
		return &Refusal{Status: http.StatusUnauthorized, Code: string(te.Code), Err: te.Err}
	}
	return refuse(CodeUpstream, "%w", err)
}
