package render

import (
	"fmt"
	"slices"
	"unicode/utf16"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// AppendNotices appends the field notices, which follows another field of an object.
func AppendNotices(dst []byte, notices []protocol.Notice) []byte {
	return appendNoticeList(append(dst, `,"notices":`...), notices)
}

// maxNoticeHeader leaves room for the other headers in the 4 KiB that nginx accepts by default.
const maxNoticeHeader = 2500

// NoticesForHeader returns notices as a JSON array in printable ASCII. If that is too long for a
// header, the last messages are empty.
func NoticesForHeader(notices []protocol.Notice) string {
	notices = slices.Clone(notices)
	for last := len(notices) - 1; ; last-- {
		var text []byte
		for _, unit := range utf16.Encode([]rune(string(appendNoticeList(nil, notices)))) {
			if unit > '~' {
				text = fmt.Appendf(text, `\u%04x`, unit)
			} else {
				text = append(text, byte(unit))
			}
		}
		if len(text) <= maxNoticeHeader || last < 0 {
			return string(text)
		}
		notices[last].Message = ""
	}
}

func appendNoticeList(dst []byte, notices []protocol.Notice) []byte {
	dst = append(dst, '[')
	for i := range notices {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendField(dst, `{"code":`, notices[i].Code)
		dst = AppendInteger(dst, `,"count":`, int64(notices[i].Count))
		dst = append(AppendField(dst, `,"message":`, notices[i].Message), '}')
	}
	return append(dst, ']')
}
