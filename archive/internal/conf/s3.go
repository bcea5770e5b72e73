package conf

import (
	"net/url"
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
}

// DefaultRegion is what servers without regions expect.
const DefaultRegion = "us-east-1"

var defaultS3 = S3{Region: DefaultRegion}

func (s S3) validate() (found config.Problems) {
	fail := func(holds bool, key, text string) {
		if holds {
			found = append(found, config.Problem{Key: "s3." + key, Text: text})
		}
	}
	hasSecret := s.SecretKey != "" || s.SecretKeyFile != ""
	if s.URL == "" {
		fail(s.AccessKey != "" || hasSecret || s.Role, "url", "missing: the other settings of s3 belong to it")
		return found
	}
	u, err := url.Parse(s.URL)
	fail(err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.User != nil || u.RawQuery != "" || strings.Trim(u.Path, "/") == "",
		"url", "want https://HOST/BUCKET, such as https://s3.eu-west-1.amazonaws.com/recordings")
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
