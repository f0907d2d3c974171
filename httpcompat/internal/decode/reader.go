package decode

import (
	"bytes"
	"iter"
	"maps"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/data/jsonscan"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxIgnored is the maximum number of unknown fields that are recorded for one body.
const maxIgnored = 32

// reader scans a request body. It records unknown fields, and turns scan errors into protocol
// errors.
type reader struct {
	jsonscan.Scanner
	Mode
	cursor  protocol.Optional[string]
	ignored []string // unknown fields of the body
	meant   []string // the known field that is most like each of them; "" = none

	lastText string // of the time that was read last; "" = it was a number
	lastDate int64  // its Span.Date
	bounds   Bounds
	rows     []times.RowDates
}

// byteOrderMark begins the UTF-8 files that Windows PowerShell writes. RFC 8259 lets a parser
// ignore it.
var byteOrderMark = []byte("\ufeff")

// isUTF16 reports whether JSON is in UTF-16: it begins with the byte order mark of that encoding,
// or with an ASCII character in two bytes.
func isUTF16(data []byte) bool {
	if len(data) < 2 {
		return false
	}
	start := string(data[:2])
	return start == "\xff\xfe" || start == "\xfe\xff" || (data[0] == 0) != (data[1] == 0)
}

// reset begins to read data.
func (r *reader) reset(data []byte) {
	clear(r.ignored) // they point into the previous request
	r.Name, r.ignored, r.meant = "body", r.ignored[:0], r.meant[:0]
	r.cursor = protocol.Optional[string]{}
	r.lastText, r.bounds, r.rows = "", Bounds{}, nil
	r.Reset(bytes.TrimPrefix(data, byteOrderMark))
	if isUTF16(data) {
		r.Fail("the text is in UTF-16; send it in UTF-8 (in PowerShell, write the file with -Encoding utf8)")
	}
}

// resetStrict is reset for bodies in which invalid UTF-8 or a lone surrogate is an error: replaced
// by U+FFFD, different keys would become equal.
func (r *reader) resetStrict(data []byte) {
	r.reset(data)
	r.Strict = true
}

// end checks that only white space follows, and returns the first error.
func (r *reader) end() error {
	if err := r.End(); err != nil {
		return protocol.Errorf(protocol.CodeBadRequest, "%v", err)
	}
	return nil
}

// ignore skips the value of an unknown field. It records the field and the known field that is most
// like it, both prefixed by within.
func (r *reader) ignore(within, field string, fields iter.Seq[string]) {
	if r.V2 {
		r.Field = within + field
		r.Fail("this field is not known here%s", suggest.Hint(field, fields))
		return
	}
	if len(r.ignored) < maxIgnored {
		meant := suggest.Like(field, fields)
		if meant != "" {
			meant = within + meant
		}
		r.noteIgnored(within+field, meant)
	}
	r.Skip()
}

// noteIgnored records a field that has no effect, and the known field that is most like it.
func (r *reader) noteIgnored(field, meant string) {
	if len(r.ignored) < maxIgnored {
		r.ignored, r.meant = append(r.ignored, field), append(r.meant, meant)
	}
}

// known returns the name that equals a field with its case ignored, as encoding/json does; "" =
// none.
func known(field string, names ...string) string {
	for _, name := range names {
		if name == field {
			return name
		}
	}
	for _, name := range names {
		if strings.EqualFold(name, field) {
			return name
		}
	}
	return ""
}

// name reads a string, an integer as its text, or null.
func (r *reader) name() string {
	if !r.AtNumber() {
		return r.OptionalText()
	}
	start := r.Offset()
	r.Int()
	return r.Since(start)
}

// readFields reads a body that is an object. Fields that are not listed are faults.
func readFields[W any](r *reader, w *W, fields map[string]func(*W, *reader)) error {
	readObject(r, w, fields)
	return r.end()
}

// readObject is readFields of an object within a body.
func readObject[W any](r *reader, w *W, fields map[string]func(*W, *reader)) {
	if r.Open('{', "a JSON object") {
		for first := true; r.Next('}', &first); {
			r.Field = r.Key()
			if read := fields[r.Field]; read != nil {
				read(w, r)
			} else {
				r.Fail("this field is not known here%s", suggest.Hint(r.Field, maps.Keys(fields)))
			}
		}
	}
}
