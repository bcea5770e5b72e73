// Package memberconf has the tables "member" and "api", with which a service takes part in a fleet.
package memberconf

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/moqmesh/moqmesh/internal/config"
	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/relay/admin"
)

// Config is the table "member" of a program's settings.
type Config struct {
	ID     string   `key:"id" help:"name of this service in the fleet, which no other may have; with it, the service reports to api.url"`
	Region string   `key:"region" help:"id of its region in the fleet file, for alerts, usage and costs"`
	URLs   []string `key:"urls" secret:"url" help:"public URLs of this service, from which the control API makes the addresses of streams and clips"`
}

// API is the table "api" of a program that uses the control API only as a member.
type API struct {
	URL     string `key:"url" flag:"api" secret:"url" help:"URL of the control API, such as https://api.example/; needs member.id"`
	KeyFile string `key:"key_file" help:"file whose first line is the API's meter key; read again for each report"`

	UsageTimeout time.Duration `key:"usage_timeout" help:"how long a stop waits for the API to take the rest of the session log, if that does not outlive the program; 0 = one attempt"`
}

var validID = regexp.MustCompile(`^[a-z0-9][a-z0-9-]{0,62}$`)

// Enabled reports whether the service is a member.
func (c Config) Enabled() bool { return c.ID != "" }

// Validate reports everything that is wrong with c. schemes are those that its URLs may have besides HTTP and HTTPS.
func (c Config) Validate(api API, schemes ...string) (found config.Problems) {
	if !c.Enabled() {
		found.AddIf(c.Region != "" || len(c.URLs) > 0, "member.id", "missing: member.region and member.urls belong to it")
		return found
	}
	const wantID = "found %.80q, want a-z, 0-9 and -, at most 63 of them"
	found.AddIf(!validID.MatchString(c.ID), "member.id", wantID, c.ID)
	found.AddIf(c.Region != "" && !validID.MatchString(c.Region), "member.region", wantID, c.Region)
	_, err := text.WebURL(api.URL)
	found.AddIf(err != nil, "api.url", "a member needs the URL of the control API, such as https://api.example/")
	found.AddIf(api.KeyFile == "", "api.key_file", "missing: a member needs the API's meter key")
	found.AddIf(len(c.URLs) > apitypes.MaxServiceURLs, "member.urls", "want at most %d URLs", apitypes.MaxServiceURLs)
	schemes = append([]string{"https", "http"}, schemes...)
	for _, address := range c.URLs {
		u, ok := apitypes.ParseServiceURL(address)
		found.AddIf(!ok || !slices.Contains(schemes, u.Scheme), "member.urls",
			"want URLs without user, query or fragment, and with one of the schemes %s", strings.Join(schemes, ", "))
	}
	return found
}

// CheckFiles reports a key file that cannot be used.
func (a API) CheckFiles() (found config.Problems) {
	if a.KeyFile != "" {
		_, err := a.Key()
		found.Add("api.key_file", err)
	}
	return found
}

// Key reads the meter key.
func (a API) Key() (string, error) {
	content, err := config.ReadFile(a.KeyFile)
	if err != nil {
		return "", err
	}
	return admin.ParseKey(bytes.TrimSpace(content))
}
