// Package web holds the pages and ES modules that browsers load.
package web

import "embed"

// Files are the pages as they are served, index.html at the root.
//
//go:embed *.html icon.svg *.css *.js abr/*.js bundle/*.js captions/*.js captions/*.LICENSE chooser/*.js demo/*.js media/*.js messages/*.js player/*.js publish/*.js qmux/*.js
var Files embed.FS
