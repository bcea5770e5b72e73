package ingest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/bluenviron/gortsplib/v5/pkg/format"
	"github.com/pion/ice/v4"
	"github.com/pion/interceptor"
	"github.com/pion/interceptor/pkg/nack"
	"github.com/pion/logging"
	"github.com/pion/rtcp"
	"github.com/pion/rtp"
	"github.com/pion/sdp/v3"
	"github.com/pion/webrtc/v4"

	"github.com/moqmesh/moqmesh/ingest/internal/gauge"
	"github.com/moqmesh/moqmesh/media"
)

// Why an offer is refused.
var (
	errOffer      = errors.New("invalid SDP offer")
	errCodecs     = errors.New("unsupported codec: WHIP takes H.264 video and Opus audio")
	errTrackLimit = errors.New("too many tracks: WHIP takes one of video, with up to 8 simulcast layers, and one of audio")
)

// errSilent ends a call that does not connect, or whose other side has gone without a word.
var errSilent = errors.New("the encoder does not answer over UDP")

const (
	// A call ends when its encoder has been silent for these two together.
	iceDisconnected, iceFailed = 10 * time.Second, 5 * time.Second
	// maxLayers bounds the layers of simulcast.
	maxLayers = 8
	// keyInterval is how often an encoder is asked for a key frame, where viewers can join. Browsers send none by themselves.
	keyInterval = 2 * time.Second
	// keyRetry is how often it is asked while nothing can be decoded.
	keyRetry = 500 * time.Millisecond
	// nackInterval is how often an encoder is asked for the packets that are missing. A repeat can get lost too.
	nackInterval = 25 * time.Millisecond
	// How long others wait for a packet that is missing. Pictures are sent again on request.
	videoReorderWait, audioReorderWait = 250 * time.Millisecond, 60 * time.Millisecond
)

// calls makes the WebRTC sessions of an ingest. They share one UDP port.
type calls struct {
	settings webrtc.SettingEngine
	public   []string // addresses to announce instead of those of this machine
	port     string   // of UDP
	mux      ice.UDPMux
}

func newCalls(udp net.PacketConn, public []string) *calls {
	c := &calls{public: public}
	_, c.port, _ = net.SplitHostPort(udp.LocalAddr().String())
	quiet := logging.NewDefaultLoggerFactory() // PION_LOG_DEBUG=all and the like still work
	quiet.DefaultLogLevel = logging.LogLevelDisabled
	c.settings.LoggerFactory = quiet
	c.mux = ice.NewUDPMuxDefault(ice.UDPMuxParams{UDPConn: udp, Logger: quiet.NewLogger("ice")})
	c.settings.SetICEUDPMux(c.mux)
	c.settings.SetIncludeLoopbackCandidate(true) // for an encoder on this machine while that is offline
	c.settings.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	// A lite agent answers those who reach it, and sends nothing to addresses that an offer names.
	c.settings.SetLite(true)
	// OBS repeats a packet under its old number. SRTP discards what is further back than this, by default 64 packets.
	c.settings.SetSRTPReplayProtectionWindow(window)
	c.settings.SetICETimeouts(iceDisconnected, iceFailed, 2*time.Second)
	return c
}

// close ends the UDP port, after all sessions.
func (c *calls) close() { _ = c.mux.Close() }

// call is the WebRTC session of one encoder.
type call struct {
	pc         *webrtc.PeerConnection
	answer     string
	ufrag      string // of the encoder's ICE
	language   string // of the audio
	disconnect context.CancelCauseFunc
	began      time.Time
	to         media.Sink
	link       gauge.Datagrams

	mu     sync.Mutex // guards what follows
	over   bool
	live   *media.Live
	video  *media.Stream // for the layer that arrives first; nil = taken, or none is offered
	audio  *media.Stream
	layers []webrtc.SSRC
	tracks int
	asked  time.Time // for a key frame
}

// take answers an offer.
func (c *calls) take(ctx context.Context, offer string) (*call, error) {
	var desc sdp.SessionDescription
	if err := desc.UnmarshalString(offer); err != nil {
		return nil, errOffer
	}
	engine, err := codecsOf(&desc)
	if err != nil {
		return nil, err
	}
	var interceptors interceptor.Registry
	if err := errors.Join(
		webrtc.ConfigureNackWithOptions(engine, &interceptors, []nack.GeneratorOption{
			nack.GeneratorSize(window), nack.GeneratorInterval(nackInterval), nack.GeneratorMaxNacksPerPacket(uint16(videoReorderWait / nackInterval)),
		}),
		webrtc.ConfigureSimulcastExtensionHeaders(engine),
		webrtc.ConfigureRTCPReports(&interceptors),
		webrtc.ConfigureTWCCSender(engine, &interceptors), // browsers send little until they know how much arrives
	); err != nil {
		return nil, fmt.Errorf("prepare WebRTC: %w", err)
	}
	settings, role := c.settings, webrtc.DTLSRoleServer // some encoders are clients only (RFC 9725, section 4.4.4)
	if attribute(&desc, "setup") == "passive" {         // and ffmpeg is a server
		role = webrtc.DTLSRoleClient
	}
	_ = settings.SetAnsweringDTLSRole(role) // it takes both
	api := webrtc.NewAPI(webrtc.WithSettingEngine(settings), webrtc.WithMediaEngine(engine), webrtc.WithInterceptorRegistry(&interceptors))
	pc, err := api.NewPeerConnection(webrtc.Configuration{})
	if err != nil {
		return nil, fmt.Errorf("prepare WebRTC: %w", err)
	}
	out := &call{pc: pc, ufrag: attribute(&desc, "ice-ufrag"), language: attribute(&desc, "lang")}
	if out.answer, err = c.negotiate(ctx, pc, offer); err != nil {
		pc.Close()
		return nil, err
	}
	return out, nil
}

// negotiate returns an answer with all addresses in it.
func (c *calls) negotiate(ctx context.Context, pc *webrtc.PeerConnection, offer string) (string, error) {
	if err := pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeOffer, SDP: offer}); err != nil {
		return "", errOffer
	}
	answer, err := pc.CreateAnswer(nil)
	if err != nil {
		return "", errOffer
	}
	gathered := webrtc.GatheringCompletePromise(pc)
	if err := pc.SetLocalDescription(answer); err != nil {
		return "", errOffer
	}
	select {
	case <-gathered:
	case <-ctx.Done():
		return "", context.Cause(ctx)
	}
	return c.address(ctx, pc.LocalDescription().SDP)
}

// codecsOf accepts the H.264 and Opus of an offer as that has them, whatever the profile. "No partially successful answers"
// (RFC 9725, section 4.4.3): everything offered is taken, or nothing.
func codecsOf(desc *sdp.SessionDescription) (*webrtc.MediaEngine, error) {
	engine := new(webrtc.MediaEngine)
	all := desc.GetCodecMap()
	kinds := make(map[string]int)
	for _, m := range desc.MediaDescriptions {
		kind, mime, feedback := webrtc.RTPCodecTypeVideo, webrtc.MimeTypeH264, []webrtc.RTCPFeedback{{Type: "ccm", Parameter: "fir"}}
		switch m.MediaName.Media {
		case "video":
		case "audio":
			kind, mime, feedback = webrtc.RTPCodecTypeAudio, webrtc.MimeTypeOpus, nil
		default:
			return nil, errCodecs
		}
		layers := 0
		for _, a := range m.Attributes {
			if a.Key == "rid" {
				layers++
			}
		}
		if kinds[m.MediaName.Media]++; kinds[m.MediaName.Media] > 1 || layers > maxLayers {
			return nil, errTrackLimit
		}
		found := false
		for _, wanted := range []string{mime, webrtc.MimeTypeRTX} { // those sent again come behind what they repeat
			for _, payload := range m.MediaName.Formats {
				number, _ := strconv.ParseUint(payload, 10, 8)
				codec, ok := all[uint8(number)]
				if !ok || !strings.EqualFold(kind.String()+"/"+codec.Name, wanted) {
					continue
				}
				if wanted == mime && int64(codec.ClockRate) != clockRate(kind) {
					return nil, errOffer
				}
				p := webrtc.RTPCodecParameters{PayloadType: webrtc.PayloadType(codec.PayloadType), RTPCodecCapability: webrtc.RTPCodecCapability{
					MimeType: wanted, ClockRate: codec.ClockRate, SDPFmtpLine: codec.Fmtp, RTCPFeedback: feedback,
				}}
				if wanted == webrtc.MimeTypeOpus {
					p.Channels = 2 // whatever it carries (RFC 7587, section 7)
				}
				if err := engine.RegisterCodec(p, kind); err != nil {
					return nil, errOffer
				}
				found = found || wanted == mime
			}
		}
		if !found {
			return nil, errCodecs
		}
	}
	if len(kinds) == 0 {
		return nil, errOffer
	}
	return engine, nil
}

// clockRate is that of H.264 (RFC 6184) or Opus (RFC 7587).
func clockRate(kind webrtc.RTPCodecType) int64 {
	if kind == webrtc.RTPCodecTypeAudio {
		return 48_000
	}
	return 90_000
}

// attribute returns the first value of an attribute, in the session or in any of its media.
func attribute(desc *sdp.SessionDescription, key string) string {
	value, _ := desc.Attribute(key)
	for _, m := range desc.MediaDescriptions {
		if value == "" {
			value, _ = m.Attribute(key)
		}
	}
	return value
}

// candidateRank puts first the addresses that most encoders can reach. ffmpeg tries only one.
func candidateRank(a sdp.Attribute) (rank int) {
	var ip netip.Addr
	if fields := strings.Fields(a.Value); len(fields) > 4 {
		ip, _ = netip.ParseAddr(fields[4])
	}
	if !ip.IsGlobalUnicast() {
		rank += 2
	}
	if !ip.Is4() {
		rank++
	}
	return rank
}

// address puts the public addresses into an answer or, if there are none, orders those of this machine.
func (c *calls) address(ctx context.Context, answer string) (string, error) {
	var candidates []sdp.Attribute
	for _, public := range c.public {
		host, port, err := net.SplitHostPort(public)
		if err != nil {
			host, port = strings.Trim(public, "[]"), c.port
		}
		found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // an address is its own
		if err != nil {
			return "", fmt.Errorf("public address: %w", err)
		}
		for _, ip := range found {
			n := len(candidates) + 1 // host candidates of RFC 8839, the first preferred
			candidates = append(candidates, sdp.NewAttribute("candidate", fmt.Sprintf("%d 1 udp %d %s %s typ host", n, 126<<24|(65536-n)<<8|255, ip.Unmap(), port)))
		}
	}
	var desc sdp.SessionDescription
	if err := desc.UnmarshalString(answer); err != nil {
		return "", fmt.Errorf("answer: %w", err)
	}
	for _, m := range desc.MediaDescriptions {
		isCandidate := func(a sdp.Attribute) bool { return a.Key == "candidate" }
		if i := slices.IndexFunc(m.Attributes, isCandidate); i >= 0 {
			if len(c.public) == 0 {
				candidates = slices.DeleteFunc(slices.Clone(m.Attributes), func(a sdp.Attribute) bool { return !isCandidate(a) })
				slices.SortStableFunc(candidates, func(a, b sdp.Attribute) int { return candidateRank(a) - candidateRank(b) })
			}
			m.Attributes = slices.Insert(slices.DeleteFunc(m.Attributes, isCandidate), i, candidates...)
		}
	}
	out, err := desc.Marshal()
	return string(out), err
}

// run hands on what the encoder sends until ctx ends, the encoder leaves, or the sink fails. Call it before the answer is sent:
// sent is called when it may be.
func (c *call) run(ctx context.Context, to media.Sink, sent func()) error {
	ctx, c.disconnect = context.WithCancelCause(ctx)
	defer c.disconnect(nil)
	c.began, c.to, c.live = time.Now(), to, media.NewLive(to)
	for _, t := range c.pc.GetTransceivers() {
		if t.Kind() == webrtc.RTPCodecTypeVideo {
			c.video = c.live.Add()
			continue
		}
		c.audio = c.live.Add()
		c.audio.SetLanguage(c.language)
		if err := c.audio.SetOpus(2); err != nil {
			return errors.Join(err, c.pc.Close())
		}
	}
	var reading sync.WaitGroup
	defer reading.Wait()
	defer c.pc.Close()
	defer c.end()
	c.pc.OnTrack(func(t *webrtc.TrackRemote, r *webrtc.RTPReceiver) {
		var f format.Format = &format.H264{PacketizationMode: 1}
		if t.Kind() == webrtc.RTPCodecTypeAudio {
			f = &format.Opus{ChannelCount: 2}
		}
		track := newRTPTrack(f)
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.over || c.tracks > maxLayers {
			return
		}
		c.tracks++
		reading.Go(func() { c.reports(t, r, track) })
		reading.Go(func() { c.disconnect(contain(func() error { return c.read(t, track) })) })
	})
	c.pc.OnConnectionStateChange(func(s webrtc.PeerConnectionState) {
		switch s {
		case webrtc.PeerConnectionStateFailed:
			c.disconnect(errSilent)
		case webrtc.PeerConnectionStateClosed:
			c.disconnect(io.EOF)
		}
	})
	arrivesOver(to, &c.link)
	sent()
	<-ctx.Done()
	return context.Cause(ctx)
}

func (c *call) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.over = true
}

// read hands on a track until it ends.
func (c *call) read(t *webrtc.TrackRemote, track *rtpTrack) error {
	if err := c.begin(t.SSRC(), track); err != nil {
		return err
	}
	q := &reorderBuffer{maxWait: audioReorderWait}
	if track.video {
		q.maxWait = videoReorderWait
	}
	take := func(p *rtp.Packet, lost bool) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		if lost && track.video {
			c.link.Damage(time.Now())
		}
		err := track.take(time.Since(c.began), p, lost)
		if wait := time.Since(c.asked); err == nil && track.video && (wait >= keyInterval || track.out.NeedsKey() && wait >= keyRetry) {
			err = c.requestKeyFramesLocked()
		}
		return err
	}
	var numbers arrivals
	for {
		p, _, err := t.ReadRTP()
		if err != nil {
			return err
		}
		leaseOf(c.to).received(len(p.Payload))
		now := time.Now()
		numbers.count(&c.link, now, p.SequenceNumber)
		if err := q.put(now, p, take); err != nil {
			return err
		}
	}
}

// begin gives a track its stream. Each layer of simulcast becomes a rendition when it arrives: an encoder sends the higher ones
// only while it has the bandwidth.
func (c *call) begin(ssrc webrtc.SSRC, track *rtpTrack) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	s := c.audio
	if track.video {
		s, c.video, c.layers = c.video, nil, append(c.layers, ssrc)
	}
	if s == nil {
		s = c.live.Add()
	}
	return track.begin(s, c.to)
}

// requestKeyFramesLocked asks all layers at once, so that their groups start together.
func (c *call) requestKeyFramesLocked() error {
	c.asked = time.Now()
	var requests []rtcp.Packet
	for _, ssrc := range c.layers {
		requests = append(requests, &rtcp.PictureLossIndication{MediaSSRC: uint32(ssrc)})
	}
	return c.pc.WriteRTCP(requests)
}

// reports reads what the sender says about its clock.
func (c *call) reports(t *webrtc.TrackRemote, r *webrtc.RTPReceiver, track *rtpTrack) {
	read := r.ReadRTCP
	if rid := t.RID(); rid != "" {
		read = func() ([]rtcp.Packet, interceptor.Attributes, error) { return r.ReadSimulcastRTCP(rid) }
	}
	for {
		all, _, err := read()
		if err != nil {
			return
		}
		c.link.Answer()
		for _, p := range all {
			if s, ok := p.(*rtcp.SenderReport); ok && s.SSRC == uint32(t.SSRC()) { // a compound packet has those of other tracks too
				c.mu.Lock()
				track.report = s
				c.mu.Unlock()
			}
		}
	}
}
