// Package web contains the HTML pages of the control API: the public status page, [StatusPage], and the operators'
// page, [Operator].
//
// Both work without JavaScript, and update themselves with it. Each page is a single document with a content security
// policy that allows nothing else.
package web
