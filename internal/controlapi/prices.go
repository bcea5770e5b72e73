package controlapi

import (
	"context"
	"net/http"
	"net/url"

	"github.com/moqmesh/moqmesh/internal/controlapi/apitypes"
)

// Prices returns the prices of the regions that are not in the fleet file.
func (a *Client) Prices(ctx context.Context) (v apitypes.PriceList, err error) {
	_, err = a.Ask(ctx, http.MethodGet, "/v1/prices", "", &v)
	return v, err
}

// SetPrices changes those prices of a region that are stated.
func (a *Client) SetPrices(ctx context.Context, region string, prices apitypes.Prices) error {
	_, err := a.Change(ctx, http.MethodPatch, "/v1/prices/"+url.PathEscape(region), prices, nil)
	return err
}

// ClearPrices returns a region to the general prices.
func (a *Client) ClearPrices(ctx context.Context, region string) error {
	_, err := a.Ask(ctx, http.MethodDelete, "/v1/prices/"+url.PathEscape(region), "", nil)
	return err
}
