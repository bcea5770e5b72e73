package cmcd

import (
	"errors"
	"fmt"
	"testing"

	"github.com/moqmesh/moqmesh/internal/share"
)

func TestStrangersLeaveRoomForViewersWithTokens(t *testing.T) {
	c := NewCollector(Config{})
	c.room, c.anonymousRoom = share.New[*entry](2), share.New[*entry](2)
	var err error
	for n := range 5 {
		err = c.Add(epoch, Sender{Scope: "a", Stream: "st_a"}, hello.parse(t, fmt.Sprint(n)))
	}
	if !errors.Is(err, ErrFull) {
		t.Errorf("the last stranger: %v", err)
	}
	if err := c.Add(epoch, seat("a", "anna"), hello.parse(t, "s")); err != nil {
		t.Errorf("a viewer with a token: %v", err)
	}
}
