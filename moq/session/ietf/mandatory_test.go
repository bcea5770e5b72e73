package ietf_test

import (
	"testing"
	"testing/synctest"

	"github.com/moqmesh/moqmesh/moq/wire/moqt"
)

func TestMustRefusePublishWithImmutableMandatoryProperties(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newChain(t, 1)
		immutable := moqt.Property{ID: moqt.PropertyImmutable, Bytes: []byte(encoded(moqt.Property{ID: 0x4000}))}
		p := c.publish(moqt.Draft22, moqt.Properties{immutable})
		if got := answerAs[moqt.RequestError](p.speaker).Code; got != moqt.UnsupportedExtension {
			t.Errorf("refused with %v, want %v", got, moqt.UnsupportedExtension)
		}
	})
}
