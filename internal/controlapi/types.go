package controlapi

import "github.com/moqmesh/moqmesh/internal/controlapi/apitypes"

// The documents of the API, as its server declares them.
type (
	Account     = apitypes.Account
	UsedAccount = apitypes.UsedAccountBody
	Stream      = apitypes.Stream
	Token       = apitypes.Token
)
