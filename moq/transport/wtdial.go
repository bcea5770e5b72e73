package transport

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"github.com/dunglas/httpsfv"
	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"

	"github.com/moqmesh/moqmesh/moq/session/core"
)

// HTTP/3 settings that announce WebTransport in the drafts that servers use.
const (
	settingWebTransport        = 0x2b603742
	settingMaxSessions         = 0xc671706a
	settingMaxSessionsLater    = 0x2b603743
	settingWTMaxSessions       = 0x14e9cd29 // draft-ietf-webtrans-http3-14, which Safari follows
	settingWTEnabled           = 0x2c7cf000 // draft-ietf-webtrans-http3-15, where requests have another name
	requestCancelled           = quic.StreamErrorCode(http3.ErrCodeRequestCanceled)
	protocolsHeader            = "WT-Available-Protocols"
	protocolHeader             = "WT-Protocol"
	webTransportConnectRequest = "webtransport"
	webTransportRequestLater   = "webtransport-h3"
)

// StatusError means that the server refused a WebTransport session.
type StatusError struct {
	Status int // HTTP status
}

func (e *StatusError) Error() string {
	return fmt.Sprintf("server refused WebTransport: %d %s", e.Status, http.StatusText(e.Status))
}

// connect opens a WebTransport session on a new HTTP/3 connection.
func connect(ctx context.Context, c *quic.Conn, u *url.URL, alpns []string) (*Dialled, error) {
	tr := &http3.Transport{EnableDatagrams: true, AdditionalSettings: map[uint64]uint64{
		settingWebTransport: 1, settingMaxSessions: 1, settingMaxSessionsLater: 1, settingWTEnabled: 1,
	}}
	h3, streams := tr.NewRawClientConn(c), newH3Streams(c)
	streams.sort(h3.HandleBidirectionalStream, h3.HandleUnidirectionalStream)
	req, alpn, err := request(ctx, h3, u, alpns)
	if err != nil {
		c.CloseWithError(quic.ApplicationErrorCode(http3.ErrCodeNoError), "")
		return nil, err
	}
	conn := newWTConn(c, streams, req, req.StreamID(), flushTime/4)
	return &Dialled{Conn: conn, Transport: "webtransport", ALPN: alpn, Run: func(ctx context.Context) error {
		defer context.AfterFunc(ctx, func() { conn.Close(core.CodeNoError, "") })()
		<-c.Context().Done() // some time after Close, which does not wait until the peer has read the code
		return context.Cause(conn.Context())
	}}, nil
}

// request sends CONNECT, and returns its stream and the version chosen by the server.
func request(ctx context.Context, h3 *http3.RawClientConn, u *url.URL, alpns []string) (req *http3.RequestStream, alpn string, err error) {
	select {
	case <-h3.ReceivedSettings():
	case <-h3.Context().Done():
		return nil, "", connEnd(context.Cause(h3.Context()))
	case <-ctx.Done():
		return nil, "", context.Cause(ctx)
	}
	settings := h3.Settings()
	if !settings.EnableExtendedConnect || !settings.EnableDatagrams {
		return nil, "", errors.New("the server does not speak WebTransport")
	}
	proto := webTransportConnectRequest
	if settings.Other[settingWTEnabled] > 0 {
		proto = webTransportRequestLater
	}
	header, err := offer(alpns)
	if err != nil {
		return nil, "", err
	}
	if req, err = h3.OpenRequestStream(ctx); err != nil {
		return nil, "", err
	}
	stop := context.AfterFunc(ctx, func() { req.CancelRead(requestCancelled) })
	defer stop()
	connect := (&http.Request{Method: http.MethodConnect, Proto: proto, Host: u.Host, URL: u, Header: header}).WithContext(ctx)
	if err := req.SendRequestHeader(connect); err != nil {
		return nil, "", err
	}
	res, err := req.ReadResponse()
	if err != nil {
		return nil, "", err
	}
	if res.StatusCode != http.StatusOK {
		return nil, "", &StatusError{Status: res.StatusCode}
	}
	alpn, err = chosen(res.Header)
	return req, alpn, err
}

func offer(alpns []string) (http.Header, error) {
	var list httpsfv.List
	for _, alpn := range alpns {
		list = append(list, httpsfv.NewItem(alpn))
	}
	text, err := httpsfv.Marshal(list)
	return http.Header{protocolsHeader: {text}}, err
}

// chosen returns the server's choice; empty: the SETUP decides.
func chosen(h http.Header) (string, error) {
	values := h.Values(protocolHeader)
	if len(values) == 0 {
		return "", nil
	}
	item, err := httpsfv.UnmarshalItem(values)
	if err != nil {
		return "", fmt.Errorf("%s header: %w", protocolHeader, err)
	}
	alpn, _ := item.Value.(string)
	return alpn, nil
}
