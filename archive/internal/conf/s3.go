package conf

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/moqmesh/moqmesh/internal/config"
)

// S3 names a bucket.
type S3 struct {
	URL           string `key:"url" secret:"url" help:"where sealed chunks move to, as https://HOST/BUCKET or https://HOST/BUCKET/PREFIX; one for each archive"`
	Region        string `key:"region" help:"region of the bucket; the default gives way to one in an address of AWS"`
	AccessKey     string `key:"access_key" help:"id of the access key"`
	SecretKey     string `key:"secret_key" secret:"yes" help:"its secret"`
	SecretKeyFile string `key:"secret_key_file" help:"file with its secret"`
	Role          bool   `key:"role" help:"use the role of this machine or pod instead of a key; asks the cloud's metadata service"`
	Root          string `key:"root" help:"PEM file of authorities to trust instead of the system's"`

	Twins []string `key:"twins" secret:"url" help:"s3.url of the archives that share the work with this one, which serves their recordings too; its own is ignored"`
}

// DefaultRegion is what servers without regions expect.
const DefaultRegion = "us-east-1"

// maxTwins bounds s3.twins, which keeps the prefixes of lost archives too.
const maxTwins = 16

var defaultS3 = S3{Region: DefaultRegion}

func (s S3) validate() (found config.Problems) {
	fail := func(holds bool, key, text string) {
		if holds {
			found = append(found, config.Problem{Key: "s3." + key, Text: text})
		}
	}
	hasSecret := s.SecretKey != "" || s.SecretKeyFile != ""
	if s.URL == "" {
		fail(s.AccessKey != "" || hasSecret || s.Role || len(s.Twins) > 0, "url", "missing: the other settings of s3 belong to it")
		return found
	}
	fail(location(s.URL) == "", "url", "want https://HOST/BUCKET, such as https://s3.eu-west-1.amazonaws.com/recordings")
	fail(slices.ContainsFunc(s.Twins, func(u string) bool { return location(u) == "" }), "twins", "want https://HOST/BUCKET/PREFIX for each")
	fail(len(s.OtherPrefixes()) > maxTwins, "twins", fmt.Sprintf("want at most %d", maxTwins))
	fail(overlap(append(s.OtherPrefixes(), s)), "twins", "a prefix inside another needs a dot in its name, as in BUCKET/server.2")
	fail(s.Region == "", "region", "missing: want the region of the bucket, or us-east-1 if the server has none")
	fail(s.Role == (s.AccessKey != ""), "access_key", "want either s3.access_key or s3.role")
	fail(hasSecret != (s.AccessKey != "") || s.SecretKey != "" && s.SecretKeyFile != "", "secret_key", "s3.access_key needs either s3.secret_key or s3.secret_key_file")
	return found
}

// Secret returns the secret of the access key.
func (s S3) Secret() (string, error) {
	if s.SecretKeyFile == "" {
		return s.SecretKey, nil
	}
	return readKey(s.SecretKeyFile)
}

// location returns BUCKET or BUCKET/PREFIX of an address; "" = it is not valid.
func location(address string) string {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.User != nil || u.RawQuery != "" {
		return ""
	}
	return strings.Trim(u.Path, "/")
}

// Tag is the short name by which twins know the archive of a prefix. The host is left out, since each may reach it by another name.
func (s S3) Tag() string {
	sum := sha256.Sum256([]byte(location(s.URL)))
	return hex.EncodeToString(sum[:4])
}

// OtherPrefixes returns the settings for reading each twin's prefix.
func (s S3) OtherPrefixes() (others []S3) {
	seen := map[string]bool{location(s.URL): true}
	for _, address := range s.Twins {
		if at := location(address); !seen[at] {
			other := s
			other.URL, other.Twins = address, nil
			seen[at], others = true, append(others, other)
		}
	}
	return others
}

// overlap reports whether an archive would take another's prefix for the folder of a broadcast. Those never have a dot.
func overlap(all []S3) bool {
	for _, outer := range all {
		for _, inner := range all {
			below, inside := strings.CutPrefix(location(inner.URL), location(outer.URL)+"/")
			if first, _, _ := strings.Cut(below, "/"); inside && !strings.Contains(first, ".") {
				return true
			}
		}
	}
	return false
}
