// Package sniff recognizes clients that connect to a port of another protocol by their first
// bytes, and answers in a form that they can show. Without an answer both sides would wait for a
// timeout that names no reason.
package sniff

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
)

// Kind is a protocol, as the first bytes of a connection show it.
type Kind uint8

// The kinds.
const (
	None   Kind = iota // unknown, or too few bytes to tell
	TLS                // a ClientHello
	HTTP               // a request line, or the status line of a response
	RESP               // a Redis command, in RESP or typed as a line
	Native             // a HELLO of the native protocol
	Peer               // the greeting between replication ports of nodes
	Alert              // an alert or another record of a TLS server
	SSH                // the version line of a client or server
	HTTP2              // the preface of an HTTP/2 client with prior knowledge
	Text               // a line that is not an HTTP request line
	Binary             // bytes with which no HTTP request begins
)

var names = [...]string{"nothing known", "a TLS greeting", "HTTP", "RESP (a Redis client)", "Kamaitachi's native protocol",
	"a greeting between nodes", "TLS", "SSH", "HTTP/2 without TLS", "a line that is not HTTP", "bytes that are not HTTP"}

// String returns the name of the protocol for messages.
func (k Kind) String() string { return names[k] }

// nativePrefix is the length of a frame and the first byte of its message, which is an array.
const nativePrefix = 5

// methods are the first four bytes of HTTP requests and responses.
var methods = []string{"GET ", "POST", "PUT ", "HEAD", "OPTI", "DELE", "PATC", "CONN", "TRAC", "HTTP"}

// commands are the first four letters of Redis commands that people and scripts type as lines. The
// others begin like an HTTP method, or are rare.
var commands = []string{"PING", "INFO", "AUTH", "QUIT", "SELE", "CLIE", "COMM", "ECHO"}

// Of returns the protocol whose first bytes b has. Further bytes do not change the result.
func Of(b []byte) Kind {
	switch {
	case len(b) < 2:
		return None
	case b[0] == 0x16 && b[1] == 0x03:
		return TLS
	case b[0] == 0x15 && b[1] == 0x03:
		return Alert
	case b[0] == 0 && b[1] == 0 && len(b) >= nativePrefix && b[4]&0xf0 == 0x90:
		return Native
	case bytes.HasPrefix(b, []byte("KAMARAFT")):
		return Peer
	case b[0] == '*' && resp(b[1:]), begins(b, commands, strings.EqualFold):
		return RESP
	case begins(b, methods, func(a, b string) bool { return a == b }):
		return HTTP
	case bytes.HasPrefix(b, []byte("SSH-")):
		return SSH
	case bytes.HasPrefix(b, []byte("PRI ")):
		return HTTP2
	}
	return None
}

// begins reports whether the first four bytes of b equal one of the words.
func begins(b []byte, words []string, equal func(a, b string) bool) bool {
	return len(b) >= 4 && slices.ContainsFunc(words, func(w string) bool { return equal(w, string(b[:4])) })
}

// NotHTTP returns the protocol of a client at an HTTP port whose first bytes are not an HTTP/1
// request, or None if they may be one. A complete head of an unknown kind is left to the HTTP
// parser. Apart from that, further bytes do not change the result.
func NotHTTP(b []byte) Kind {
	switch k := Of(b); {
	case k != None && k != HTTP:
		return k
	case bytes.Contains(b, []byte("\r\n\r\n")):
		return None
	}
	b = bytes.TrimLeft(b, "\r\n") // empty lines before a request are ignored
	line, _, whole := bytes.Cut(b, []byte{'\n'})
	_, target, _ := bytes.Cut(line, []byte{' '})
	switch {
	case len(b) > 0 && (b[0] <= ' ' || b[0] >= 0x7f):
		return Binary
	case whole && !bytes.HasPrefix(target, []byte{'/'}) && !bytes.Contains(target, []byte(" HTTP/")):
		return Text
	}
	return None
}

// resp reports whether b is the rest of "*1\r\n$".
func resp(b []byte) bool {
	n := 0
	for n < len(b) && n < 8 && b[n] >= '0' && b[n] <= '9' {
		n++
	}
	return n > 0 && bytes.HasPrefix(b[n:], []byte("\r\n"))
}

// Ports holds the addresses of a process, for messages to clients at the wrong port. The zero value
// and nil hold none. It is safe for concurrent use.
type Ports struct{ http, native atomic.Pointer[string] }

// SetHTTP sets the address of the JSON endpoints.
func (p *Ports) SetHTTP(address string) { p.http.Store(&address) }

// SetNative sets the address of the native protocol.
func (p *Ports) SetNative(address string) { p.native.Store(&address) }

// NativePort returns the port of the native protocol, or "" if it is off or not open yet.
func (p *Ports) NativePort() string {
	if p == nil {
		return ""
	}
	return portOf("", p.native.Load())
}

// NeedsTLS is told to HTTP clients without TLS at a port that speaks it.
const NeedsTLS = "that is the HTTP port, which speaks TLS; use https://"

// AtHTTP returns the message for a client that spoke k at the HTTP port.
func (p *Ports) AtHTTP(k Kind) string {
	text := "that is the HTTP port"
	if k == HTTP2 {
		return text + ", which speaks HTTP/1.1; it was sent " + k.String()
	}
	if p != nil {
		text += portOf("; the native one is ", p.native.Load())
	}
	return fmt.Sprintf("%s; it was sent %s", text, k)
}

// AtNative returns the message for a client that spoke k at the native port.
func (p *Ports) AtNative(k Kind) string {
	text := "that is the port of the native protocol"
	if p != nil {
		text += portOf("; the HTTP one is ", p.http.Load())
	}
	return fmt.Sprintf("%s; it was sent %s", text, k)
}

// AtReplication returns the message for a client that spoke k at the replication port.
func (p *Ports) AtReplication(k Kind) string {
	text := "that is the replication port of a node"
	if p != nil {
		text += portOf("; the HTTP one is ", p.http.Load()) + portOf("; the native one is ", p.native.Load())
	}
	return fmt.Sprintf("%s; it was sent %s", text, k)
}

// portOf returns words and the port of an address, or "" if the address is not known.
func portOf(words string, address *string) string {
	if address == nil {
		return ""
	}
	return words + (*address)[strings.LastIndexByte(*address, ':')+1:]
}

// Answer returns text in the protocol of the client, or nil if no answer would be shown.
func Answer(k Kind, text string) []byte {
	switch k {
	case HTTP:
		return Refusal(text)
	case RESP:
		return []byte("-ERR " + text + "\r\n")
	case SSH:
		return []byte(text + "\r\n") // clients show lines before the server's version
	case HTTP2:
		return goAway(text)
	case TLS:
		return []byte{0x15, 3, 1, 0, 2, 2, 40} // a fatal alert: handshake failure
	}
	return nil
}

// AnswerAtHTTP returns the answer at an HTTP port: that of Answer if the client shows it, else a
// Refusal, which people, the SDK and TLS clients can read.
func AnswerAtHTTP(k Kind, text string) []byte {
	switch k {
	case RESP, SSH, HTTP2:
		return Answer(k, text)
	}
	return Refusal(text)
}

// goAway returns the end of an HTTP/2 connection: an empty SETTINGS frame and a GOAWAY with code
// HTTP_1_1_REQUIRED and a text that clients show (RFC 9113, 6.5 and 6.8).
func goAway(text string) []byte {
	const settings, goaway, http11Required = 4, 7, 0xd
	frame := []byte{0, 0, 0, settings, 0, 0, 0, 0, 0}
	size := 8 + len(text)
	frame = append(frame, byte(size>>16), byte(size>>8), byte(size), goaway, 0, 0, 0, 0, 0)
	// The last stream id is the highest one: clients end later streams without showing the text.
	frame = append(frame, 0x7f, 0xff, 0xff, 0xff, 0, 0, 0, http11Required)
	return append(frame, text...)
}

// Refusal returns an HTTP response after which the connection closes.
func Refusal(text string) []byte {
	return fmt.Appendf(nil, "HTTP/1.1 400 Bad Request\r\nConnection: close\r\nContent-Type: text/plain; charset=utf-8\r\n"+
		"Content-Length: %d\r\n\r\n%s\n", len(text)+1, text)
}

// Reason returns the text of a Refusal, or "" if answer is not one.
func Reason(answer []byte) string {
	_, body, found := bytes.Cut(answer, []byte("\r\n\r\n"))
	if !found || !bytes.HasPrefix(body, []byte("that is the ")) {
		return ""
	}
	line, _, _ := bytes.Cut(body, []byte("\n"))
	return strings.ToValidUTF8(string(line), "?")
}
