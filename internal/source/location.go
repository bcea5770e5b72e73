package source

import (
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/moqmesh/moqmesh/internal/text"
)

// locations are the files or the address of a source.
type locations struct {
	files []string // absolute
	// hidden marks file names that may be secrets.
	hidden []bool
	url    string
	shown  string
}

// Redact returns location without query, fragment and credentials, for logs.
func Redact(location string) string {
	scheme, _, ok := strings.Cut(location, "://")
	if !ok {
		return text.FileName(location)
	}
	u, err := url.Parse(location)
	if err != nil {
		return scheme + "://"
	}
	return (&url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}).String()
}

// Check validates a location without accessing it.
func Check(location string) error {
	_, err := parseLocations([]string{location})
	return err
}

func parseLocations(all []string) (at locations, err error) {
	if len(all) == 0 {
		return at, errors.New("source without a location")
	}
	shown := make([]string, 0, len(all))
	for _, l := range all {
		shown = append(shown, Redact(l))
		if err := at.add(l); err != nil {
			return locations{}, fmt.Errorf("location %s: %w", Redact(l), err)
		}
	}
	at.shown = strings.Join(shown, ", ")
	if at.url != "" && len(all) > 1 {
		return locations{}, fmt.Errorf("locations %s: an address cannot be read together with others", at.shown)
	}
	return at, nil
}

func (at *locations) add(location string) error {
	scheme, _, ok := strings.Cut(text.Trim(location), "://")
	if ok {
		location = text.Trim(location) // the name of a file may end in a space
	}
	switch scheme = strings.ToLower(scheme); {
	case location == "":
		return errors.New("empty")
	case !ok:
		return at.addFile(location)
	case scheme == "file":
		return at.addFileURL(location)
	case scheme == "http", scheme == "https":
		return at.addURL(location)
	default:
		return fmt.Errorf("scheme %q is not file, http or https", scheme)
	}
}

func (at *locations) addFile(path string) error {
	abs, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	at.files = append(at.files, abs)
	at.hidden = append(at.hidden, text.FileName(path) != path)
	return nil
}

func (at *locations) addFileURL(location string) error {
	u, err := url.Parse(location)
	switch {
	case err != nil:
		return errors.New("not a URL")
	case u.Host != "" && u.Host != "localhost":
		return errors.New("not a local file")
	case u.Path == "":
		return errors.New("no path")
	}
	return at.addFile(u.Path)
}

// addURL hides the parser's error, because it contains the URL.
func (at *locations) addURL(location string) error {
	u, err := url.Parse(location)
	if err != nil || u.Host == "" {
		return errors.New("not a URL with a host")
	}
	u.Fragment = ""
	at.url = u.String()
	return nil
}
