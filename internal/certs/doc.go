// Package certs manages the TLS certificates of a relay.
//
// [Store] is the server side: certificate files and a generated self-signed certificate, chosen by server name, and the
// authorities for client certificates. [Client] is the client side: trusted authorities or fingerprints, and the client
// certificate. Both read files through package source, so an invalid file leaves the last valid content in use, and
// changes affect later handshakes only. Prepare loads another configuration and replaces the current one completely or
// not at all.
//
// Rules that depend on the time take it as an argument; only Store.Run reads the clock for them.
package certs
