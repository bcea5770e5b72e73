package apitypes

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"strings"
)

// NodeToken returns the token with which the relay at a URL reads its list of peers. It is derived from the agents' key
// and valid as long as that key is.
func NodeToken(meterKey, nodeURL string) string {
	mac := hmac.New(sha256.New, []byte(meterKey))
	mac.Write([]byte("connect " + strings.TrimRight(nodeURL, "/")))
	return "nt_" + hex.EncodeToString(mac.Sum(nil))
}
