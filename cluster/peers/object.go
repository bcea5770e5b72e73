package peers

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/moqmesh/moqmesh/internal/text"
	"github.com/moqmesh/moqmesh/moq/wire"
)

// Object is the JSON form of a peer with a field for each setting.
type Object struct {
	URL    string
	Cost   *uint64 // nil = not set
	Egress *uint64 // nil = same as Cost
	Token  string  // "" = not set
	ID     *uint64 // 1 to 2^62-1; nil = unknown
	// Upstream and Capacity are those of [Entry]. In JSON, a capacity is a number or a text for [ParseCapacity].
	Upstream bool
	Capacity uint64
}

// Entry validates o and reports whether its URL lacks a scheme. Cost and token may be set either here or in the URL.
func (o Object) Entry() (e Entry, bare bool, err error) {
	if e, bare, err = Parse(o.URL); err != nil {
		return e, bare, err
	}
	switch {
	case o.Cost != nil && e.Cost != (Price{}):
		return e, bare, errors.New("cost is given both as a field and in the URL")
	case o.Egress != nil && e.Cost.Set:
		return e, bare, errors.New("egress stands beside a cost in the URL: make that a field too")
	case o.Token != "" && e.Token != "":
		return e, bare, errors.New("token is given both as a field and in the URL")
	case o.ID != nil && (*o.ID == 0 || *o.ID > wire.MaxVarint):
		return e, bare, errors.New("id is not from 1 to 2^62-1")
	}
	if o.Cost != nil {
		e.Cost = Fixed(*o.Cost)
	}
	if o.Egress != nil {
		e.Egress = Fixed(*o.Egress)
	}
	if o.Token != "" {
		e.Token = o.Token
	}
	if o.ID != nil {
		e.ID = *o.ID
	}
	e.Upstream, e.Capacity = o.Upstream, o.Capacity
	return e, bare, nil
}

// UnmarshalJSON accepts a URL or an object. Errors name fields, but do not contain values.
func (o *Object) UnmarshalJSON(b []byte) error {
	*o = Object{}
	if b = bytes.TrimSpace(b); len(b) > 0 && b[0] == '"' {
		return json.Unmarshal(b, &o.URL)
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(b, &fields); err != nil || fields == nil {
		return errors.New("want a URL or an object with a url")
	}
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		if err := o.setField(name, fields[name]); err != nil {
			return err
		}
	}
	return nil
}

func (o *Object) setField(name string, value json.RawMessage) error {
	switch name {
	case "url":
		return field(name, value, &o.URL, "a string")
	case "token":
		return field(name, value, &o.Token, "a string")
	case "cost":
		return field(name, bareNumber(value), &o.Cost, "a whole number, 0 or more")
	case "egress":
		return field(name, bareNumber(value), &o.Egress, "a whole number, 0 or more")
	case "id":
		return field(name, bareNumber(value), &o.ID, "a whole number")
	case "upstream":
		return field(name, value, &o.Upstream, "true or false")
	case "capacity":
		return o.setCapacity(value)
	case "priority", "fingerprints", "root", "import", "export", "mounts", "dial", "accept", "push", "listen": // of moq-relay 0.22
		return fmt.Errorf("%s is not supported by moqmesh", name)
	}
	const most = 32
	return fmt.Errorf("unknown field %q, want url, cost, egress, token, id, upstream or capacity", name[:min(len(name), most)])
}

func (o *Object) setCapacity(value json.RawMessage) (err error) {
	var rate string
	if json.Unmarshal(value, &rate) != nil {
		rate = string(value)
	}
	if o.Capacity, err = ParseCapacity(rate); err != nil {
		return fmt.Errorf("capacity: %w", err)
	}
	return nil
}

// bareNumber returns a whole number without quotes and without a decimal point, as in 4 for "4" and 4.0.
func bareNumber(value json.RawMessage) json.RawMessage {
	return json.RawMessage(text.Whole(string(bytes.Trim(value, `"`))))
}

func field(name string, value json.RawMessage, into any, want string) error {
	if string(value) == "null" || json.Unmarshal(value, into) != nil {
		return fmt.Errorf("%s: want %s", name, want)
	}
	return nil
}
