package dataset

import (
	"bytes"

	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
)

// plain removes the apostrophes with which an export guards formulas from the fields of a canonical
// CSV.
func plain(fields [][]byte) {
	for i, f := range fields {
		if bytes.IndexByte(f, '\'') < 0 {
			continue
		}
		if text := dataframe.Plain(borrow(f)); len(text) < len(f) {
			fields[i] = []byte(text)
		}
	}
}
