package ingest

import (
	"crypto/md5"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/bluenviron/gortsplib/v5/pkg/base"
)

var (
	errLoginMethod = errors.New(`the camera demands a way to log in that is not supported: set it to Basic, or to Digest with MD5 or SHA-256 and qop "auth"`)
	errStaleNonce  = errors.New("the camera's Digest nonce expires before the stream is set up")
)

// digest answers challenges that have a qop (RFC 7616). The library answers as if they had none, so its header is replaced.
type digest struct {
	user      *url.Userinfo
	challenge map[string]string // nil = the library's answer will do
	count     int               // of the requests with its nonce
	refusal   error             // what the last status 401 means
}

// authParameter is a name with a quoted string or a token (RFC 9110, section 11.2).
var (
	authParameter = regexp.MustCompile(`([\w-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*))`)
	quotedPair    = regexp.MustCompile(`\\(.)`)
	quoter        = strings.NewReplacer(`\`, `\\`, `"`, `\"`)
)

// hear takes the first challenge of a response that it can answer, which is the one that the server prefers (section 3.7).
func (d *digest) hear(r *base.Response) {
	if r.StatusCode != base.StatusUnauthorized {
		return
	}
	offers := r.Header["WWW-Authenticate"]
	if d.refusal = errPassword; len(offers) > 0 {
		d.refusal = errLoginMethod
	}
	for _, offer := range offers {
		scheme, rest, _ := strings.Cut(offer, " ")
		c := make(map[string]string)
		for _, m := range authParameter.FindAllStringSubmatch(rest, -1) {
			c[strings.ToLower(m[1])] = quotedPair.ReplaceAllString(m[2], "$1") + m[3]
		}
		known := strings.EqualFold(scheme, "Digest") && slices.Contains([]string{"", "MD5", "SHA-256"}, strings.ToUpper(c["algorithm"]))
		switch {
		case strings.EqualFold(scheme, "Basic"), known && c["qop"] == "":
			d.refusal = errPassword
		case known && slices.Contains(strings.Fields(strings.ReplaceAll(c["qop"], ",", " ")), "auth"):
			if d.challenge, d.count, d.refusal = c, 0, errPassword; strings.EqualFold(c["stale"], "true") {
				d.refusal = errStaleNonce
			}
			return
		}
	}
}

// sign gives a request its Authorization header (section 3.4).
func (d *digest) sign(r *base.Request) {
	if d.challenge != nil && d.user != nil && r.URL != nil {
		r.Header["Authorization"] = base.HeaderValue{d.answer(string(r.Method), r.URL.CloneWithoutCredentials().String(), rand.Text())}
	}
}

func (d *digest) answer(method, uri, cnonce string) string {
	c := d.challenge
	hash := func(parts ...string) string {
		b := []byte(strings.Join(parts, ":"))
		if strings.EqualFold(c["algorithm"], "SHA-256") {
			return fmt.Sprintf("%x", sha256.Sum256(b))
		}
		return fmt.Sprintf("%x", md5.Sum(b))
	}
	d.count++
	password, _ := d.user.Password()
	count, q := fmt.Sprintf("%08x", d.count), quoter.Replace
	response := hash(hash(d.user.Username(), c["realm"], password), c["nonce"], count, cnonce, "auth", hash(method, uri))
	h := fmt.Sprintf(`Digest username="%s", realm="%s", nonce="%s", uri="%s", response="%s", qop=auth, nc=%s, cnonce="%s"`,
		q(d.user.Username()), q(c["realm"]), q(c["nonce"]), q(uri), response, count, cnonce)
	if c["algorithm"] != "" {
		h += ", algorithm=" + c["algorithm"]
	}
	if opaque, ok := c["opaque"]; ok {
		h += `, opaque="` + q(opaque) + `"`
	}
	return h
}
