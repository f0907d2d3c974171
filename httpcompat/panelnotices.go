package httpcompat

import (
	"errors"
	"io"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/spool"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// headerNoticeDetails has all notices of a panel as JSON. It is a header if they are known before
// the first row is sent, and otherwise a trailer.
const headerNoticeDetails = "Kamaitachi-Notice-Details"

// withPanelNotices adds the notices to the response of a panel whose first frame has been read.
func withPanelNotices(r *request, res response, asked *decode.Panel, p *panelFrames) (response, error) {
	if asked.NoticesFirst && !p.last {
		if err := computeWhole(res.stream, r.Gone); err != nil {
			_ = res.stream.Close() // the first error matters
			return response{}, err
		}
	}
	fields := func() (all []headerField) {
		if len(p.notices) > 0 {
			all = append(all, headerField{string(headerNotices), string(noticeCounts(p.notices))})
		}
		if p.last {
			all = append(all, headerField{headerNoticeDetails, render.NoticesForHeader(p.notices)})
		}
		return all
	}
	res.headers = append(res.headers, fields()...)
	if !p.last && r.http.Request.Header.IsHTTP11() {
		res.headers = append(res.headers, headerField{fasthttp.HeaderTrailer, headerNoticeDetails})
		res.stream.source = &trailedSource{res.stream.source, &r.http.Response.Header, fields}
	}
	return res, nil
}

// computeWhole computes and buffers a panel before its response begins.
func computeWhole(s *stream, gone func() bool) error {
	b := newBufferedSource(&stream{env: s.env, source: s.source, piece: s.piece})
	s.source, s.piece = b, nil
	err := b.fill(gone)
	if errors.Is(err, spool.ErrNoRoom) {
		return protocol.Errorf(protocol.CodeTooLarge, "notices: the panel does not fit into the server's buffer of at most %d MiB; "+
			"split it, or omit this field and read the notices from the trailer", maxBuffered>>20)
	}
	return err
}

// trailedSource is a source that sets the trailer of its response when it ends.
type trailedSource struct {
	source
	header *fasthttp.ResponseHeader
	fields func() []headerField
}

func (t *trailedSource) next(send func([]byte) error) ([]byte, error) {
	piece, err := t.source.next(send)
	if err != io.EOF { // the error of a lost connection to a node may wrap io.EOF
		return piece, err
	}
	t.header.Del(fasthttp.HeaderTrailer)
	for _, f := range t.fields() {
		if err := t.header.AddTrailer(f.name); err != nil {
			return nil, err
		}
		t.header.Set(f.name, f.value)
	}
	return nil, io.EOF
}
