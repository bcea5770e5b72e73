package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/moqmesh/moqmesh/cluster/peers"
	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/internal/treelist"
)

// Bounds of refresh_s, in seconds.
const (
	minRefresh = 1
	maxRefresh = 30
)

// document is what the relay reads from ConnectAPI.
type document struct {
	peers.Document
	trees   *treelist.List // nil = none
	refresh time.Duration  // how often to fetch the document; 0 = as usual
}

// parseDocument parses what [peers.ParseDocument] does, and the fields "trees" and "refresh_s".
func parseDocument(doc []byte, own peers.Key) (document, error) {
	list, err := peers.ParseDocument(doc, own)
	if err != nil {
		return document{}, err
	}
	d := document{Document: list}
	var fields struct {
		Trees    json.RawMessage `json:"trees"`
		RefreshS json.RawMessage `json:"refresh_s"`
	}
	if isObject := text.JSON(doc, &fields) == nil; !isObject {
		return d, nil
	}
	d.trees, err = parseTrees(fields.Trees)
	if err != nil {
		return document{}, fmt.Errorf("trees: %w", err)
	}
	d.refresh, err = parseRefresh(fields.RefreshS)
	if err != nil {
		return document{}, fmt.Errorf("refresh_s: %w", err)
	}
	return d, nil
}

func parseTrees(raw json.RawMessage) (trees *treelist.List, err error) {
	if raw != nil && json.Unmarshal(raw, &trees) != nil {
		return nil, errors.New("want an object with relays (url, id) and branches (source, streams, parent, detour)")
	}
	if trees == nil {
		return nil, nil
	}
	return trees, trees.Check()
}

func parseRefresh(raw json.RawMessage) (time.Duration, error) {
	var seconds float64
	if raw != nil && json.Unmarshal(raw, &seconds) != nil {
		return 0, errors.New("want a number of seconds")
	}
	if seconds == 0 {
		return 0, nil
	}
	return time.Duration(min(max(seconds, minRefresh), maxRefresh) * float64(time.Second)), nil
}
