// Package web contains the HTML pages of the control API: the public status page, [StatusPage], the pages of operators and
// accounts, [Operator], and the watch page, [HandleWatch].
//
// Except for the watch page, they work without JavaScript, and update themselves with it. Each page is a single document with a
// content security policy that allows little else: thumbnails, the preview and recordings.
package web
