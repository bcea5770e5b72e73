package controlapi

import (
	"context"
	"net/http"
	"net/url"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Invite creates a ticket with which one relay can join a region.
func (a *Client) Invite(ctx context.Context, r apitypes.InviteRequest) (v apitypes.Invitation, doc []byte, err error) {
	doc, err = a.Change(ctx, http.MethodPost, "/v1/members/tickets", r, &v)
	return v, doc, err
}

// Join exchanges a ticket for a membership. It needs no key.
func (a *Client) Join(ctx context.Context, r apitypes.JoinRequest) (v apitypes.Membership, err error) {
	_, err = a.Change(ctx, http.MethodPost, "/v1/members", r, &v)
	return v, err
}

// CheckIn confirms the membership of the client's key. The status 410 means that it has ended.
func (a *Client) CheckIn(ctx context.Context, r apitypes.CheckIn) (v apitypes.Membership, err error) {
	_, err = a.Change(ctx, http.MethodPost, "/v1/members/check-in", r, &v)
	return v, err
}

// Members returns the relays that have joined.
func (a *Client) Members(ctx context.Context) ([]apitypes.Member, error) {
	var v apitypes.MemberList
	_, err := a.Ask(ctx, http.MethodGet, "/v1/members", "", &v)
	return v.Members, err
}

// RemoveMember ends the membership of a relay.
func (a *Client) RemoveMember(ctx context.Context, id string) (v apitypes.Removal, doc []byte, err error) {
	doc, err = a.Ask(ctx, http.MethodDelete, "/v1/members/"+url.PathEscape(id), "", &v)
	return v, doc, err
}
