package ingest

import (
	"slices"
	"testing"

	"github.com/bluenviron/gortmplib/pkg/amf0"
	"github.com/bluenviron/gortmplib/pkg/message"

	"github.com/moqmesh/moqmesh/media"
)

func TestRTMPDataIsNamed(t *testing.T) {
	data := func(values ...any) []byte {
		body, err := amf0.Data(values).Marshal()
		if err != nil {
			t.Fatal(err)
		}
		return chunks(message.TypeDataAMF0, 0, string(body))
	}
	text := data("onTextData", amf0.ECMAArray{{Key: "text", Value: "Hello"}})
	got := received(t, data("@setDataFrame", "onMetaData", amf0.ECMAArray{}), text, text, data("@setDataFrame", "onCuePoint"),
		chunks(message.TypeDataAMF3, 0, "\x00")).List()
	want := []media.WarningCount{
		{Warning: warnData(`RTMP data "onTextData"`), Count: 2},
		{Warning: warnData(`RTMP data "onCuePoint"`), Count: 1},
		{Warning: warnData("RTMP data in AMF3"), Count: 1},
	}
	if !slices.Equal(got, want) {
		t.Errorf("warnings %v, want %v", got, want)
	}
}
