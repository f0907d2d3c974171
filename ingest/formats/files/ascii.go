package files

import (
	"encoding/binary"

	"golang.org/x/text/transform"
)

// mostlyASCII is the decoder of GB18030 for texts of which most are digits and commas: it copies
// ASCII, eight bytes at once, and has the rest decoded.
type mostlyASCII struct{ transform.Transformer }

// Transform is that of the decoder.
func (m *mostlyASCII) Transform(dst, src []byte, atEOF bool) (nDst, nSrc int, err error) {
	for nSrc < len(src) {
		plain := ascii(src[nSrc:])
		n := copy(dst[nDst:], src[nSrc:nSrc+plain])
		nDst, nSrc = nDst+n, nSrc+n
		if n < plain {
			return nDst, nSrc, transform.ErrShortDst
		}
		if nSrc == len(src) {
			break
		}
		end := nSrc + others(src[nSrc:])
		written, read, err := m.Transformer.Transform(dst[nDst:], src[nSrc:end], atEOF && end == len(src))
		nDst, nSrc = nDst+written, nSrc+read
		if err != nil {
			return nDst, nSrc, err
		}
	}
	return nDst, nSrc, nil
}

// ascii returns how many bytes of ASCII a text begins with.
func ascii(text []byte) (n int) {
	const high = 0x8080808080808080
	for len(text)-n >= 8 && binary.LittleEndian.Uint64(text[n:])&high == 0 {
		n += 8
	}
	for n < len(text) && text[n] < 0x80 {
		n++
	}
	return n
}

// others returns how many bytes the characters take that a text begins with and that are not ASCII.
// Their later bytes may look like it: there are two, or four where the second is 0x30 to 0x3f.
func others(text []byte) (n int) {
	for n < len(text) && text[n] >= 0x80 {
		switch {
		case text[n] == 0x80 || text[n] == 0xff:
			n++
		case n+1 < len(text) && text[n+1] >= 0x30 && text[n+1] < 0x40:
			n += 4
		default:
			n += 2
		}
	}
	return min(n, len(text))
}
