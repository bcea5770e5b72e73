// Package rights is the rule of access. It decides from a token and the facts in a scope file, so a relay, an archive and an HLS
// server give the same answer without asking anybody. It reads no clock and does no IO.
//
// A [Credential] of the control API names a stream, a span of its timeline, and a final end:
//
//   - The stream: it reaches the names that belong to that stream, up to where another begins (streams.go).
//   - The span: a ticket reaches the shows that are live while it is valid, and those that it names. An anonymous viewer reaches
//     what was sent in public (credential.go, anonymous.go, opening.go).
//   - The end: no renewal passes it (lifetime.go).
//
// The facts are read at each decision, so narrowing a stream narrows the tokens that are in use. [Changes] says which sessions
// have to be looked at then. A missing fact opens no recording.
//
// Patterns follow two rules for all tokens, also those that the API has not signed (rights.go). A pattern covers a path that has the
// segment ".rewind" only if it names that segment itself, as in cam.hang/.rewind/* or **/.rewind/*. Transcoded renditions, thumbnails
// and the control API's events can be read by exactly those who may read their source, and only members of the cluster can publish
// renditions and thumbnails.
//
// Programs that hold an auth.Grant call its MaySubscribe and MayPublish, which apply all this.
package rights
