package httpcompat

import (
	"strconv"
	"sync/atomic"
	"time"

	"github.com/valyala/fasthttp"
)

// answerHead has the headers of an ordinary answer, which are on every success. An event loop
// writes them directly (ordinaryHead). Before any other header is set, and for all other answers,
// fasthttp gets them (responseWriter.header): the bytes are the same.
type answerHead struct {
	given   bool // fasthttp has them
	varies  bool // Vary: Accept
	indexed bool // there is an applied index
	applied uint64
}

// header returns the headers of the answer, so that others can be set.
func (rw *responseWriter) header() *fasthttp.ResponseHeader {
	h := &rw.http.Response.Header
	if rw.head.given {
		return h
	}
	rw.head.given = true
	h.SetContentType(jsonType)
	h.SetCanonical(headerContentTypeOptions, noSniff)
	h.SetCanonical(headerRequestID, rw.id)
	if rw.head.varies {
		h.SetCanonical(headerVary, headerAccept)
	}
	if rw.head.indexed {
		rw.setApplied(rw.head.applied)
	}
	rw.writeEncoding(rw.encoding)
	return h
}

// setApplied sets the header with the applied index of the answer, or of the write that it
// acknowledges.
func (rw *responseWriter) setApplied(applied uint64) {
	if rw.head.applied, rw.head.indexed = applied, true; !rw.head.given {
		return
	}
	var digits [20]byte
	rw.http.Response.Header.SetCanonical(headerApplied, strconv.AppendUint(digits[:0], applied, 10))
}

// varyByAccept says that the answer depends on the header Accept.
func (rw *responseWriter) varyByAccept() {
	if !rw.head.given {
		rw.head.varies = true
		return
	}
	value := headerAccept
	if len(rw.http.Response.Header.Peek(fasthttp.HeaderAccessControlAllowOrigin)) > 0 {
		value = varyBoth
	}
	rw.header().SetCanonical(headerVary, value)
}

// ordinaryHead appends the head of an answer that has ordinary headers only, without the empty line
// at its end. It appends nothing if the answer has others.
func (rw *responseWriter) ordinaryHead(dst, date []byte) []byte {
	if rw.head.given || rw.stream != nil || rw.http.Response.StatusCode() != fasthttp.StatusOK {
		return dst
	}
	rw.head.given = true // fasthttp need not have them
	dst = append(append(dst, "HTTP/1.1 200 OK\r\n"...), date...)
	dst = append(dst, "Content-Type: "+jsonType+"\r\n"...)
	if rw.encoding == compressed {
		dst = append(dst, "Content-Encoding: gzip\r\n"...)
	}
	dst = strconv.AppendInt(append(dst, "Content-Length: "...), int64(rw.size()), 10)
	dst = append(dst, "\r\nX-Content-Type-Options: nosniff\r\nX-Request-Id: "...)
	dst = append(append(dst, rw.id...), "\r\n"...)
	if rw.head.varies {
		dst = append(dst, "Vary: Accept\r\n"...)
	}
	if rw.head.indexed {
		dst = strconv.AppendUint(append(dst, "X-Kamaitachi-Applied: "...), rw.head.applied, 10)
		dst = append(dst, "\r\n"...)
	}
	if rw.encoding != neverCompressed {
		dst = append(dst, "Vary: Accept-Encoding\r\n"...)
	}
	return dst
}

// dateLine is the header Date, which changes every second. It is safe for concurrent use.
type dateLine struct{ newest atomic.Pointer[datedLine] }

// datedLine is the header of one second.
type datedLine struct {
	second int64
	text   []byte
}

// of returns the header for a time.
func (d *dateLine) of(t time.Time) []byte {
	line, s := d.newest.Load(), t.Unix()
	if line == nil || line.second != s {
		line = &datedLine{s, append(fasthttp.AppendHTTPDate([]byte("Date: "), t), "\r\n"...)}
		d.newest.Store(line)
	}
	return line.text
}
