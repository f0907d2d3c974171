package protocol

import (
	"encoding/binary"
	"iter"
	"math"
)

// FeatureBundles is the HELLO feature of nodes that accept requests with FlagBundle.
const FeatureBundles = "bundles"

// MaxBundled is the maximum number of frames in a Bundle.
const MaxBundled = 64

// Bundle is the payload of a request with FlagBundle, and of its response. It is a sequence of
// complete frames.
//
// The request holds queries as a client has sent them. The response holds the responses to the
// queries that succeeded immediately, in any order. The sender must send each remaining query again
// as a separate request.
type Bundle []byte

// AppendTo appends the encoded bundle to dst.
func (b Bundle) AppendTo(dst []byte) []byte { return appendBin(dst, b) }

// Decode sets b to the bundle in payload, without copying it. It checks the lengths of the frames,
// but not their contents.
func (b *Bundle) Decode(payload []byte) error {
	c := cursor{buf: payload, message: "bundle"}
	*b = c.bin()
	for rest, n := *b, 0; len(rest) > 0 && c.err == nil; n++ {
		if n == MaxBundled {
			c.fail(CodeTooLarge, "more than %d frames", MaxBundled)
		} else if body := rest.firstBody(); len(body) == 0 {
			c.fail(CodeProtocol, "frame %d is empty or truncated", n)
		} else {
			rest = rest[FramePrefix+len(body):]
		}
	}
	return c.end()
}

// firstBody returns the first frame without its length prefix, or nil if the frame is incomplete.
func (b Bundle) firstBody() []byte {
	if len(b) < FramePrefix {
		return nil
	}
	size := binary.BigEndian.Uint32(b)
	if uint64(size) > uint64(len(b)-FramePrefix) {
		return nil
	}
	return b[FramePrefix:][:size:size]
}

// Bodies iterates over the frames, without their length prefixes.
func (b Bundle) Bodies() iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for body := b.firstBody(); len(body) > 0 && yield(body); body = b.firstBody() {
			b = b[FramePrefix+len(body):]
		}
	}
}

// Len returns the number of frames.
func (b Bundle) Len() (n int) {
	for range b.Bodies() {
		n++
	}
	return n
}

// AppendBundled adds a frame with the given body to an encoded Bundle. dst must hold exactly that
// bundle, or be empty to begin a new bundle.
func AppendBundled(dst, body []byte) []byte {
	if len(dst) == 0 {
		dst = beginBin(dst)
	}
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(body)))
	return finishBin(append(dst, body...), 0)
}

// BundleOf returns the Bundle that AppendBundled has encoded.
func BundleOf(encoded []byte) Bundle { return encoded[longBinHead:] }

// BeginBundleReply is like BeginReply, for a response whose payload is a Bundle. The caller appends
// the frames of the bundle, and then calls FinishBundleReply.
func BeginBundleReply(dst []byte, id uint64) []byte {
	// The largest index has the longest encoding, which reserves 8 bytes for FinishBundleReply to
	// overwrite.
	return beginBin(BeginReply(dst, &ReplyHeader{ID: id, Applied: math.MaxUint64}))
}

// FinishBundleReply completes the response at the end of dst by filling in its applied index and
// its lengths. start is len(dst) before the call of BeginBundleReply, and frames is len(dst) after
// that call.
func FinishBundleReply(dst []byte, start, frames int, applied uint64) []byte {
	payload := frames - longBinHead
	binary.BigEndian.PutUint64(dst[payload-8:], applied)
	return FinishFrame(finishBin(dst, payload), start)
}
