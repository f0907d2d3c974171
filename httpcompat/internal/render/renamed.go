package render

import (
	"net/url"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// AppendRenamed appends the field renamed, which follows another field of an object. It appends
// nothing if the list is empty.
func AppendRenamed(dst []byte, renamed []protocol.Renamed) []byte {
	if len(renamed) == 0 {
		return dst
	}
	dst = append(dst, `,"renamed":{`...)
	for i, r := range renamed {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = AppendText(append(AppendText(dst, r.From), ':'), r.To)
	}
	return append(dst, '}')
}

// RenamedForHeader returns former and current keys in the form of a URL's query. If they are too
// many for a header, the text ends with "&...".
func RenamedForHeader(renamed []protocol.Renamed) (text string) {
	for i, r := range renamed {
		pair := url.QueryEscape(r.From) + "=" + url.QueryEscape(r.To)
		if i > 0 {
			text += "&"
		}
		if len(text)+len(pair) > maxNoticeHeader {
			return text + "..."
		}
		text += pair
	}
	return text
}
