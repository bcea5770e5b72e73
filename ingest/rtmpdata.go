package ingest

import (
	"fmt"

	"github.com/bluenviron/gortmplib/pkg/amf0"

	"github.com/moqmesh/moqmesh/media"
)

// warnData names text or data that is left out.
func warnData(what string) media.Warning {
	return media.Warning{Kind: media.WarnTrack, Reason: what + " is not carried", Advice: "only video and audio are; embed captions in the video as CEA-608"}
}

// skipRTMPData warns of a data message with timed content, such as onTextData, onCaptionInfo or onCuePoint. Its first value is
// the name of its handler (FLV 10.1, annex E.4.4), which encoders may wrap in @setDataFrame.
func skipRTMPData(to media.Sink, values amf0.Data) {
	for _, v := range values {
		switch name, _ := v.(string); name {
		case "@setDataFrame":
			continue
		case "onMetaData", "@clearDataFrame", "|RtmpSampleAccess", "onStatus", "onPlayStatus": // these describe the stream
		default:
			warn(to, warnData(fmt.Sprintf("RTMP data %.40q", name)))
		}
		return
	}
}
