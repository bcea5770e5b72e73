// Package webfiles serves the embedded files of package web, compressed and with validators.
package webfiles

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	pages "github.com/moqmesh/moqmesh/web"
)

// bundleCaching lets a CDN answer a crowd for the relay, and still passes an upgrade on within minutes. Single modules are
// checked each time instead, because a mixture of two releases would not run.
const bundleCaching = "public, max-age=300"

// pageFile is a file of the page, ready to be served.
type pageFile struct {
	plain, packed []byte
	digest        string
}

// pageFiles has the embedded files by name. They are compressed once, at the first request.
var pageFiles = sync.OnceValue(func() map[string]pageFile {
	files := make(map[string]pageFile)
	_ = fs.WalkDir(pages.Files, ".", func(name string, _ fs.DirEntry, _ error) error { // reading embedded files cannot fail
		plain, err := pages.Files.ReadFile(name)
		if err != nil {
			return nil // a folder
		}
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, _ = w.Write(plain)
		_ = w.Close()
		digest := sha256.Sum256(plain)
		files[name] = pageFile{plain, packed.Bytes(), fmt.Sprintf("%x", digest[:12])}
		return nil
	})
	return files
})

// Serve answers with a file that exists, compressed if the client accepts that, or with 304 if the client has it.
func Serve(w http.ResponseWriter, req *http.Request, name string) {
	f, h := pageFiles()[name], w.Header()
	content, tag := f.plain, f.digest
	if acceptsGzip(req.Header.Get("Accept-Encoding")) {
		content, tag = f.packed, tag+"-gzip" // each representation has its own strong validator (RFC 9110, section 8.8.3.3)
		h.Set("Content-Encoding", "gzip")
	}
	h.Set("Vary", "Accept-Encoding")
	if name == "home.html" {
		h.Add("Vary", "Accept")
	} else if strings.HasPrefix(name, "bundle/") {
		h.Set("Cache-Control", bundleCaching)
	}
	h.Set("ETag", `"`+tag+`"`)
	http.ServeContent(w, req, name, time.Time{}, bytes.NewReader(content))
}

// acceptsGzip reads an Accept-Encoding header, in which a weight of 0 refuses a coding (RFC 9110, section 12.5.3).
func acceptsGzip(header string) bool {
	for entry := range strings.SplitSeq(strings.ToLower(header), ",") {
		coding, weight, weighted := strings.Cut(strings.ReplaceAll(entry, " ", ""), ";q=")
		if coding == "gzip" {
			q, _ := strconv.ParseFloat(weight, 64)
			return !weighted || q > 0
		}
	}
	return false
}
