package certs

import (
	"crypto/tls"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
)

// Authority says which ACME authority issues certificates, and where they are kept. Package acme asks it.
type Authority struct {
	Directory string `key:"directory" help:"URL of the ACME authority's directory"`
	Root      string `key:"root" help:"PEM file of CAs to trust when asking the authority; default: the system's"`
	Email     string `key:"email" help:"address that the authority may write to about the certificates"`
	Folder    string `key:"folder" help:"folder for the certificates, their keys and the account's key; programs on one host can share it"`
	Profile   string `key:"profile" help:"certificate profile to ask the authority for; default: its own choice, or shortlived for an IP address"`
	KeyID     string `key:"eab_key_id" help:"key id of an external account binding, for authorities that require one"`
	KeyFile   string `key:"eab_key_file" help:"file whose first line is the key of that binding, in base64url"`
}

// DefaultAuthority is asked unless the configuration names another.
var DefaultAuthority = Authority{Directory: "https://acme-v02.api.letsencrypt.org/directory", Folder: "/var/lib/moqmesh/acme"}

// Check returns what is wrong with settings, by their keys below prefix. names are those to get certificates for; without
// them nothing is asked.
func (a Authority) Check(prefix string, names []string) (wrong map[string]error) {
	wrong = make(map[string]error)
	if len(names) == 0 {
		return wrong
	}
	if u, err := text.WebURL(a.Directory); err != nil || u.Scheme != "https" {
		wrong[prefix+"directory"] = errors.New("want an https:// URL")
	}
	if i := slices.IndexFunc(names, isPrivateAddress); i >= 0 && a.Directory == DefaultAuthority.Directory {
		wrong[prefix+"directory"] = fmt.Errorf("%s is not a public address, so Let's Encrypt cannot check it: use your own certificate or authority", names[i])
	}
	if a.Folder == "" {
		wrong[prefix+"folder"] = errors.New("missing: without it, each start would ask for new certificates")
	}
	if a.Email != "" && strings.Count(a.Email, "@") != 1 {
		wrong[prefix+"email"] = errors.New("want an address such as admin@relay.example")
	}
	if (a.KeyID == "") != (a.KeyFile == "") {
		wrong[prefix+"eab_key_id"] = fmt.Errorf("needs %seab_key_file, and the other way round", prefix)
	}
	return wrong
}

// maxNames bounds the names for which certificates are obtained: authorities limit what they issue.
const maxNames = 50

var hostName = regexp.MustCompile(`^([a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?\.)+[a-z]([a-z0-9-]{0,61}[a-z0-9])?$`)

// ValidName reports whether a host name is one in lower case for which an authority issues certificates.
func ValidName(name string) bool { return len(name) <= 253 && hostName.MatchString(name) }

// CheckNames returns what is wrong with names to obtain certificates for.
func CheckNames(names []string) error {
	if len(names) > maxNames {
		return fmt.Errorf("more than %d names", maxNames)
	}
	for _, name := range names {
		switch _, ok := Identifier(name); {
		case strings.Contains(name, "*"):
			return fmt.Errorf("found %q: write each name, since authorities check wildcards only in the DNS", name)
		case !ok:
			return fmt.Errorf("found %q, want a host name such as relay.example, or an IP address", name)
		}
	}
	return nil
}

// Managed are certificates that are obtained and renewed by themselves. Package acme has them.
type Managed interface {
	// Certificates returns those that there are now.
	Certificates() []*tls.Certificate
	// Answer returns the certificate that shows an authority who holds a name (RFC 8737); nil = it has not asked.
	Answer(name string) *tls.Certificate
}

// checks is the protocol by which authorities ask for Managed.Answer.
const checks = "acme-tls/1"

// isCheck reports whether an authority checks a name, and not a client connects.
func isCheck(hello *tls.ClientHelloInfo) bool {
	return len(hello.SupportedProtos) == 1 && hello.SupportedProtos[0] == checks
}
