package protocol

import "encoding/binary"

// FeatureJSON is the HELLO feature of nodes that accept requests with FlagJSON.
const FeatureJSON = "json"

// JSON is the payload of a request with FlagJSON, and of its response. The request holds the body
// of an HTTP request to the operation's JSON endpoint, and the response holds the value of "data"
// in that endpoint's response. An empty response means that the node has declined, and the sender
// must send the request as an ordinary message.
type JSON []byte

// AppendTo appends the encoded payload to dst.
func (j JSON) AppendTo(dst []byte) []byte { return appendBin(dst, j) }

// Decode sets j to the text in payload, without copying it.
func (j *JSON) Decode(payload []byte) error {
	c := cursor{buf: payload, message: "json"}
	*j = c.bin()
	return c.end()
}

// BeginJSON appends the header of a JSON payload whose length is not known yet. The caller appends
// the text, and then calls FinishJSON.
func BeginJSON(dst []byte) []byte { return beginBin(dst) }

// FinishJSON fills in the length of the JSON payload at the end of dst. start is len(dst) before
// the call of BeginJSON.
func FinishJSON(dst []byte, start int) []byte { return finishBin(dst, start) }

// longBinHead is the size of the header that beginBin appends: a marker and a length of 4 bytes.
const longBinHead = 5

// beginBin appends the header of a bin whose length is not known yet.
func beginBin(dst []byte) []byte { return append(dst, markBin32, 0, 0, 0, 0) }

// finishBin fills in the length of the bin that occupies dst[start:].
func finishBin(dst []byte, start int) []byte {
	binary.BigEndian.PutUint32(dst[start+1:], uint32(len(dst)-start-longBinHead))
	return dst
}
