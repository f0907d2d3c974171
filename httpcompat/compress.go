package httpcompat

import (
	"bytes"
	"cmp"
	"io"
	"strings"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/valyala/fasthttp"
)

// The shortest responses that are compressed, in bytes. Compressing a short ranking would cost more
// than all the rest of it.
const minCompressed, minCompressedQuery = 1 << 10, 32 << 10

// acceptsGzip reads the header Accept-Encoding.
func acceptsGzip(header string) bool {
	for item := range strings.SplitSeq(strings.ToLower(strings.ReplaceAll(header, " ", "")), ",") {
		if coding, quality, weighted := strings.Cut(item, ";q="); coding == "gzip" {
			return !weighted || strings.Trim(quality, "0.") != ""
		}
	}
	return false
}

// acceptsGzip reports whether the client of the response accepts gzip.
func (rw *responseWriter) acceptsGzip() bool {
	return acceptsGzip(string(rw.http.Request.Header.PeekCanonical(headerAcceptEncoding)))
}

// encoding says what compress has done with a response.
type encoding uint8

const (
	neverCompressed encoding = iota
	compressible             // another client may get it compressed
	compressed
)

// writeEncoding sets the headers of an encoding.
func (rw *responseWriter) writeEncoding(e encoding) {
	if rw.encoding = e; !rw.head.given { // The head will have them.
		return
	}
	if e != neverCompressed {
		rw.header().Add(fasthttp.HeaderVary, fasthttp.HeaderAcceptEncoding)
	}
	if e == compressed {
		rw.header().SetContentEncoding("gzip")
	}
}

// compress compresses a successful response of /api/v2, if the client accepts that. An open watch
// would hold the state of a compressor, which is far larger than itself.
func (rw *responseWriter) compress(isQuery bool) {
	worthwhile := len(rw.out) >= minCompressedQuery || len(rw.out) >= minCompressed && !isQuery || rw.stream != nil && !rw.stream.endless
	if !worthwhile || !rw.acceptsGzip() {
		// A 304 has the Vary of the 200, whose length it does not know.
		if worthwhile || rw.head.given && len(rw.header().Peek(fasthttp.HeaderETag)) > 0 {
			rw.writeEncoding(compressible)
		}
		return
	}
	rw.writeEncoding(compressed)
	if rw.stream != nil {
		rw.stream.compressed = true
		return
	}
	rw.out = gzipInPlace(rw.out)
}

// compressor is the reusable state of gzip, with a buffer for its output.
type compressor struct {
	*gzip.Writer
	packed bytes.Buffer
}

func newCompressors(level int) *sync.Pool {
	return &sync.Pool{New: func() any {
		w, _ := gzip.NewWriterLevel(nil, level) // the level is valid
		return &compressor{Writer: w}
	}}
}

// The stateless level has a hash table of 16 KB, and the fastest other level one of 128 KB, which
// leaves the processor's cache between two requests. A body that fits into one stateless block
// therefore takes less time at that level, and only about 2 % more bytes.
var compressors, shortCompressors = newCompressors(gzip.BestSpeed), newCompressors(gzip.StatelessCompression)

const maxStatelessBody = 32<<10 - 1

// maxKeptPacked is the size of the largest buffer that a pooled compressor keeps, in bytes.
const maxKeptPacked = 64 << 10

// gzipInPlace compresses a whole body, and returns the result in the memory of the body.
func gzipInPlace(body []byte) []byte {
	pool := compressors
	if len(body) <= maxStatelessBody {
		pool = shortCompressors
	}
	c := pool.Get().(*compressor)
	defer pool.Put(c)
	c.packed.Reset()
	c.Reset(&c.packed)
	// Writing to a buffer does not fail.
	_, _ = c.Write(body)
	_ = c.Close()
	body = append(body[:0], c.packed.Bytes()...)
	if c.packed.Cap() > maxKeptPacked {
		c.packed = bytes.Buffer{}
	}
	return body
}

// writeGzip leaves the stream incomplete after an error, so that the client notices.
func writeGzip(to io.Writer, write func(io.Writer) (int64, error)) (n int64, err error) {
	w := compressors.Get().(*compressor)
	defer compressors.Put(w)
	w.Reset(to)
	if n, err = write(flushing{w.Writer}); err != nil {
		return n, err
	}
	return n, w.Close()
}

// flushing sends each piece at once, within the deadline that was set for it.
type flushing struct{ w *gzip.Writer }

func (f flushing) Write(b []byte) (int, error) {
	n, err := f.w.Write(b)
	return n, cmp.Or(err, f.w.Flush())
}
