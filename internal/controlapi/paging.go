package controlapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
)

// oldPage is the size of a full page in releases up to 0.4.0, which send no next with accounts, streams and tokens.
const oldPage = 1000

// page reads one page of a list, whose entries are in a field. next is "" for the last.
// id returns the cursor of an entry.
func page[T any](
	ctx context.Context, a *Client, path string, q url.Values, field string, id func(T) string,
) (some []T, next string, doc []byte, err error) {
	var fields map[string]json.RawMessage
	doc, err = a.Ask(ctx, http.MethodGet, path+"?"+q.Encode(), "", &fields)
	if err != nil {
		return nil, "", nil, err
	}
	err = json.Unmarshal(fields[field], &some)
	if err == nil && fields["next"] != nil {
		err = json.Unmarshal(fields["next"], &next)
	}
	if err != nil {
		return nil, "", nil, fmt.Errorf("read the answer of %s: %w", a.Base.Host, err)
	}
	if next == "" && len(some) == oldPage {
		next = id(some[oldPage-1])
	}
	return some, next, doc, nil
}

// pages reads a whole list.
func pages[T any](
	ctx context.Context, a *Client, path string, q url.Values, field string, id func(T) string,
) (all []T, err error) {
	for {
		some, next, _, err := page(ctx, a, path, q, field, id)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
		if next == "" {
			return all, nil
		}
		if next == q.Get("after") {
			return nil, fmt.Errorf("%s answers with the same page again", a.Base.Host)
		}
		q.Set("after", next)
	}
}
