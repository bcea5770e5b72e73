package web

import (
	"bytes"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"html/template"
	"net/http"
	"strings"
	"sync"
)

//go:embed *.html *.css *.js
var files embed.FS

// page is a template with its style and script.
type page struct {
	template func() *template.Template // parses the files when the page is first shown
	style    string
	script   string
	policy   string
}

// newPage reads a page. styles are files of its own, beside the style of all pages.
func newPage(name string, styles ...string) *page {
	return newPageWith(name, text("live.js"), "", styles...)
}

// newPageWith is newPage with another script, and further directives for its Content Security Policy.
func newPageWith(name, script, directives string, styles ...string) *page {
	p := &page{
		template: sync.OnceValue(func() *template.Template {
			return template.Must(template.New(name+".html").Funcs(functions).ParseFS(files, name+".html", "parts.html", "attention.html", "health.html", "setup.html"))
		}),
		style: text("page.css"), script: script,
	}
	for _, more := range styles {
		p.style += text(more)
	}
	p.policy = "default-src 'none'; style-src " + hash(p.style) + "; script-src " + hash(p.script)
	if !strings.Contains(directives, "connect-src") {
		p.policy += "; connect-src 'self'"
	}
	p.policy += "; img-src data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"
	if directives != "" {
		p.policy += "; " + directives
	}
	return p
}

func text(name string) string {
	data, err := files.ReadFile(name)
	if err != nil {
		panic(err)
	}
	return string(data)
}

// hash returns the source expression that allows an inline style or script in a policy.
func hash(text string) string {
	sum := sha256.Sum256([]byte(text))
	return "'sha256-" + base64.StdEncoding.EncodeToString(sum[:]) + "'"
}

// frame is the data common to all templates.
type frame struct {
	Style  template.CSS
	Script template.JS
	Nav    []link // of the pages that need a key
	Root   string // relative address of the first of those pages
	Down   string // what the relative addresses of the others begin with
}

func (p *page) frame() frame {
	return frame{Style: template.CSS(p.style), Script: template.JS(p.script)}
}

// withImagesFrom returns the page with a policy that lets it load images from this API and from an origin; "" = from neither.
func (p *page) withImagesFrom(origin string) *page {
	if origin == "" {
		return p
	}
	with := *p
	with.policy = strings.Replace(p.policy, "img-src data:", "img-src data: 'self' "+origin, 1)
	return &with
}

// headers sets the headers of a page.
func (p *page) headers(h http.Header) {
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", p.policy)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
}

// serve renders a page completely before it sends anything.
func (p *page) serve(w http.ResponseWriter, view any) { p.serveWithStatus(w, http.StatusOK, view) }

func (p *page) serveWithStatus(w http.ResponseWriter, status int, view any) {
	text, err := p.write(view)
	if err != nil {
		http.Error(w, "The page cannot be shown.", http.StatusInternalServerError)
		return
	}
	p.headers(w.Header())
	w.WriteHeader(status)
	_, _ = w.Write(text)
}

func (p *page) write(view any) ([]byte, error) {
	var b bytes.Buffer
	err := p.template().Execute(&b, view)
	return escapeControls(b.Bytes()), err
}
