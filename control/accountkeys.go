package control

import (
	"context"

	"github.com/moqmesh/moqmesh/control/internal/access"
	"github.com/moqmesh/moqmesh/control/internal/params"
	"github.com/moqmesh/moqmesh/control/internal/store"
)

// AccountKey is a key of an account without its secret.
type AccountKey StreamKey

type newAccountKeyRequest struct {
	Scope string    `path:"scope" maxLength:"200"`
	Body  *struct { // the whole body is optional
		Name string `json:"name,omitempty" maxLength:"200" doc:"a name for people, such as the program's that uses it"`
	}
}

type madeAccountKey struct {
	Body struct {
		AccountKey
		Key string `json:"key" doc:"ak_…; it is not stored and cannot be shown again"`
	}
}

func (s accountAPI) addAccountKey(ctx context.Context, in *newAccountKeyRequest) (*madeAccountKey, error) {
	out := new(madeAccountKey)
	out.Body.AccountKey = AccountKey{ID: access.NewID("key_"), Created: now()}
	if in.Body != nil {
		out.Body.Name = in.Body.Name
	}
	if err := checkName("name", out.Body.Name); err != nil {
		return nil, err
	}
	out.Body.Key = access.NewAccountKey(in.Scope)
	about(ctx, "accounts", in.Scope, "keys", out.Body.ID)
	if err := promise(ctx, out); err != nil {
		return nil, err
	}
	err := s.store.AddAccountKey(ctx, store.AccountKey{
		ID: out.Body.ID, Scope: in.Scope, Name: out.Body.Name, SecretHash: access.Hash(out.Body.Key), Created: out.Body.Created,
	})
	if err != nil {
		return nil, err
	}
	return out, nil
}

type accountKeyList struct {
	Body struct {
		Keys []AccountKey `json:"keys" nullable:"false"`
		Next string       `json:"next,omitempty" doc:"the parameter after for the next page; absent = this is the last"`
	}
}

type accountKeyFilter struct {
	Scope string `path:"scope" maxLength:"200"`
	params.Paging
}

func (s accountAPI) listAccountKeys(ctx context.Context, in *accountKeyFilter) (*accountKeyList, error) {
	all, err := s.store.AccountKeys(ctx, in.Scope)
	out := new(accountKeyList)
	cursor := func(k store.AccountKey) string { return params.ByAge(k.Created, k.ID) }
	all, out.Body.Next = params.Page(in.Paging, all, cursor)
	out.Body.Keys = make([]AccountKey, len(all))
	for i, k := range all {
		out.Body.Keys[i] = AccountKey{ID: k.ID, Name: k.Name, Created: k.Created}
	}
	return out, err
}

type accountKeyPath struct {
	Scope      string `path:"scope" maxLength:"200"`
	Key        string `path:"key" maxLength:"200" doc:"key_…, or first for the key that the account was created with"`
	KeepIssued bool   `query:"keep_issued" doc:"the tokens, links and stream keys that were made with it stay valid, as a routine rotation wants"`
}

func (s accountAPI) removeAccountKey(ctx context.Context, in *accountKeyPath) (*struct{}, error) {
	if err := s.store.RemoveAccountKey(ctx, now(), in.Scope, in.Key, in.KeepIssued); err != nil {
		return nil, err
	}
	s.docs.RefreshNow(ctx)
	return nil, nil
}
