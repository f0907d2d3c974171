package bench

import (
	"bytes"
	"fmt"
	"net"
	"strconv"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// httpDialect is the dialect of the JSON endpoints over HTTP/1.1. Replies come in the order of the
// requests.
type httpDialect struct {
	host, prefix string
	body         []byte
	nextID       uint64
	refused      bool
}

// Refused reports whether the last reply says that the server is overloaded.
func (h *httpDialect) Refused() bool { return h.refused }

// The paths of the scenarios (http-api.md).
const (
	snapshotPath = "/kamaitachi/api/data/v1/snapshot"
	periodPath   = "/kamaitachi/api/data/v1/period"
	recentPath   = "/api/v1/snapshot/recent"
)

func (h *httpDialect) sequential() {}

func (h *httpDialect) Greet(net.Conn) error { return nil }

func (h *httpDialect) SetID([]byte, uint64) {}

func (h *httpDialect) AppendRequest(dst []byte, _ uint64, q *Query) []byte {
	path := snapshotPath
	switch q.Op {
	case protocol.OpPeriod:
		path, h.body = periodPath, appendPeriodBody(h.body[:0], &q.Period)
	case protocol.OpRecent:
		path, h.body = recentPath, appendRecentBody(h.body[:0], &q.Recent)
	default:
		h.body = appendSnapshotBody(h.body[:0], &q.Snapshot)
	}
	dst = append(dst, "POST "...)
	dst = append(append(dst, h.prefix...), path...)
	dst = append(append(dst, " HTTP/1.1\r\nHost: "...), h.host...)
	dst = append(dst, "\r\nContent-Type: application/json\r\nContent-Length: "...)
	dst = strconv.AppendInt(dst, int64(len(h.body)), 10)
	return append(append(dst, "\r\n\r\n"...), h.body...)
}

func appendSnapshotBody(dst []byte, q *protocol.Snapshot) []byte {
	dst = appendJoined(append(dst, `{"ids":"`...), q.IDs)
	dst = appendJoined(append(dst, `","subjects":"`...), q.Subjects)
	dst = append(append(dst, `","field":"`...), q.Field...)
	order := int64(-1)
	if q.Order == protocol.Ascending {
		order = 1
	}
	dst = strconv.AppendInt(append(dst, `","order":`...), order, 10)
	dst = strconv.AppendInt(append(dst, `,"offset":`...), int64(q.Offset), 10)
	dst = strconv.AppendInt(append(dst, `,"limit":`...), int64(q.Limit), 10)
	if q.Range.From.Given {
		dst = protocol.AppendDay(append(dst, `,"start_date":"`...), q.Range.From.Seconds)
		dst = protocol.AppendDay(append(dst, `","end_date":"`...), q.Range.To.Seconds)
		dst = append(dst, '"')
	}
	if q.Timestamp.Given {
		dst = strconv.AppendInt(append(dst, `,"timestamp":`...), q.Timestamp.Seconds, 10)
	}
	return append(dst, '}')
}

func appendPeriodBody(dst []byte, q *protocol.Period) []byte {
	dst = appendJoined(append(dst, `{"ids":"`...), q.IDs)
	dst = appendJoined(append(dst, `","subjects":"`...), q.Subjects)
	dst = strconv.AppendInt(append(dst, `","from":`...), q.Range.From.Seconds, 10)
	dst = strconv.AppendInt(append(dst, `,"to":`...), q.Range.To.Seconds, 10)
	return append(dst, '}')
}

func appendRecentBody(dst []byte, q *protocol.Recent) []byte {
	dst = appendQuoted(append(dst, `{"subject_keys":[`...), q.Subjects)
	dst = appendQuoted(append(dst, `],"indicator_codes":[`...), q.IDs)
	dst = strconv.AppendInt(append(dst, `],"limit":`...), int64(q.Limit), 10)
	return append(dst, '}')
}

// appendJoined appends names, separated by commas. The server refuses control characters in names,
// so only quotes and backslashes need escapes.
func appendJoined(dst []byte, names []string) []byte {
	for i, n := range names {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = appendName(dst, n)
	}
	return dst
}

func appendQuoted(dst []byte, names []string) []byte {
	for i, n := range names {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(appendName(append(dst, '"'), n), '"')
	}
	return dst
}

func appendName(dst []byte, name string) []byte {
	for i := 0; i < len(name); i++ {
		if name[i] == '"' || name[i] == '\\' {
			dst = append(dst, '\\')
		}
		dst = append(dst, name[i])
	}
	return dst
}

var (
	headEnd       = []byte("\r\n\r\n")
	contentLength = []byte("Content-Length:")
	successStatus = []byte(`"status_code":0`)
	emptyData     = []byte(`"data":[]`)
)

func (h *httpDialect) Reply(buf []byte) (int, uint64, bool, error) {
	head, size, err := measure(buf)
	if err != nil || size == 0 || len(buf) < size {
		return 0, 0, false, err
	}
	id, ok := h.next(buf[:head], buf[head:size])
	return size, id, ok, nil
}

// Peek implements peeker.
func (h *httpDialect) Peek(beginning []byte) (int, uint64, bool) {
	if len(beginning) < peeked {
		return 0, 0, false
	}
	head, size, err := measure(beginning)
	if err != nil || !skips(size, beginning) {
		return 0, 0, false // Reply names the error
	}
	id, ok := h.next(beginning[:head], beginning[head:])
	return size, id, ok
}

// measure returns the length of the head of a reply and that of the whole reply; 0 = more bytes are
// needed.
func measure(buf []byte) (headSize, size int, err error) {
	end := bytes.Index(buf, headEnd)
	if end < 0 {
		return 0, 0, nil
	}
	head := buf[:end]
	at := bytes.Index(head, contentLength)
	if at < 0 || len(head) < len("HTTP/1.1 200") {
		return 0, 0, fmt.Errorf("an HTTP response without Content-Length: %.80q", head)
	}
	line := head[at+len(contentLength):]
	if cr := bytes.IndexByte(line, '\r'); cr >= 0 {
		line = line[:cr]
	}
	length, err := strconv.Atoi(string(bytes.TrimSpace(line)))
	if err != nil {
		return 0, 0, fmt.Errorf("an HTTP response with Content-Length %q", line)
	}
	headSize = end + len(headEnd)
	return headSize, headSize + length, nil
}

// next returns the id of the next reply, and whether it has data. Its body may be incomplete.
func (h *httpDialect) next(head, body []byte) (id uint64, ok bool) {
	status := string(head[9:12])
	h.refused = status == "503"
	h.nextID++
	return h.nextID - 1, status == "200" && hasData(body)
}

// hasData reports whether an answer is a success with a row, which its beginning shows.
func hasData(body []byte) bool {
	start := body[:min(len(body), 80)]
	return bytes.Contains(start, successStatus) && !bytes.Contains(start, emptyData)
}
