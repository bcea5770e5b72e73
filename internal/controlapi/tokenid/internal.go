package tokenid

import "strings"

// PageThumbnail takes the place of the random text in the tokens with which the API's own pages show thumbnails.
const PageThumbnail = "thumbnail"

// IsInternal reports whether a token is for what an operator or the API itself reads or publishes.
func IsInternal(id string) bool {
	return IsEvents(id) || IsOperators(id) || strings.HasSuffix(id, "."+ForClip(PageThumbnail))
}
