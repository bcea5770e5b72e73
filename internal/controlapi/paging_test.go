package controlapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"testing"
)

// TestListsAreReadWhole: by next, and from an API of 0.4.0, which has neither that nor the filter.
func TestListsAreReadWhole(t *testing.T) {
	streams := make([]Stream, 2*oldPage+1)
	for i := range streams {
		streams[i] = Stream{ID: fmt.Sprintf("st_%04d", i), Namespace: fmt.Sprint(i)}
	}
	for size, sendsNext := range map[int]bool{700: true, oldPage: false} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			after := r.URL.Query().Get("after")
			rest := streams[slices.IndexFunc(streams, func(v Stream) bool { return v.ID > after }):]
			answer := map[string]any{"streams": rest[:min(size, len(rest))]}
			if sendsNext && len(rest) > size {
				answer["next"] = rest[size-1].ID
			}
			if err := json.NewEncoder(w).Encode(answer); err != nil {
				t.Error(err)
			}
		}))
		t.Cleanup(server.Close)
		api := &Client{Base: &url.URL{Scheme: "http", Host: server.Listener.Addr().String()}}
		if all, err := api.Streams(t.Context(), ""); len(all) != len(streams) {
			t.Errorf("pages of %d: %d streams, %v", size, len(all), err)
		}
		if found, err := api.StreamsNamed(t.Context(), "", "1500"); len(found) != 1 || found[0].ID != "st_1500" {
			t.Errorf("pages of %d: found %d streams, %v", size, len(found), err)
		}
	}
}
