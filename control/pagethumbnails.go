package control

import (
	"context"
	"net/url"
	"regexp"
	"time"

	"github.com/moqmesh/moqmesh/control/internal/accountuse"
	"github.com/moqmesh/moqmesh/control/internal/store"
	"github.com/moqmesh/moqmesh/internal/controlapi/tokenid"
	"github.com/moqmesh/moqmesh/internal/rights"
	"github.com/moqmesh/moqmesh/internal/thumbnail"
	"github.com/moqmesh/moqmesh/token"
)

// thumbnailLife is how long the token for one thumbnail is valid. It covers a transcoder's slowest answer, and clocks that differ.
const thumbnailLife = 2 * time.Minute

// plainHost is a host that a Content Security Policy can name: its grammar has no IPv6 addresses.
var plainHost = regexp.MustCompile(`^[A-Za-z0-9.-]+(:\d+)?$`)

// ThumbnailOrigin returns the origin of the HLS server, for a Content Security Policy, and whether the fleet makes thumbnails.
func (d *streamDesk) ThumbnailOrigin() (origin string, made bool) {
	directory := d.streams.addresses.directory()
	u, err := url.Parse(directory.Thumbnail("", ""))
	if err != nil || u.Host == "" {
		return "", false
	}
	if !plainHost.MatchString(u.Host) {
		return u.Scheme + ":", directory.HasTranscoder()
	}
	return u.Scheme + "://" + u.Host, directory.HasTranscoder()
}

// Thumbnail returns the address of a stream's thumbnail; "" = the reader gets none. Its token opens nothing but that image, so
// it needs no seat, and is neither stored nor in the audit trail.
func (d *streamDesk) Thumbnail(ctx context.Context, stream string) string {
	r, ok := d.routeOf(ctx, stream)
	if !ok || !r.Public && !d.IsAccount(ctx) && !d.MayOperate(ctx) {
		return ""
	}
	holder := tokenid.PageThumbnail
	if !d.IsAccount(ctx) {
		holder = tokenid.ForOperator(holder)
	}
	life, path := rights.NewLifetime(now(), thumbnailLife, time.Time{}), token.Join(r.Scope, r.Namespace)
	t := store.Token{ID: tokenid.New(r.Stream, tokenid.ForClip(holder)), Scope: r.Scope, Issued: life.Issued, Expires: life.Expires}
	signed, err := d.recordings.signClip(t, thumbnail.Path(path))
	if err != nil { // the account is suspended, or the name too long to have a thumbnail
		return ""
	}
	return d.streams.addresses.directory().Thumbnail(path, signed)
}

// Title returns that of a stream for its watch page, if the stream is public or a viewer's token is valid for it.
func (d *streamDesk) Title(stream, signed string) accountuse.Title {
	known := d.desk.docs.Snapshot()
	if known == nil {
		return accountuse.Title{}
	}
	r, ok := known.StreamByID(stream)
	if !ok || known.IsSuspended(r.Scope) {
		return accountuse.Title{}
	}
	if !r.Public {
		viewer, err := d.gate.tokenHolder(signed, false)
		if err != nil || viewer.scope != r.Scope || store.StreamOfToken(viewer.tokenID) != stream {
			return accountuse.Title{}
		}
	}
	title, path := accountuse.Title{Name: r.Namespace}, token.Join(r.Scope, r.Namespace)
	if directory := d.streams.addresses.directory(); directory.HasTranscoder() && known.PublicStreams()[path] != "" {
		title.Poster = directory.Thumbnail(path, "")
	}
	return title
}
