package importer

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// ErrTruncated means that a file seems to end in the middle of a number.
var ErrTruncated = errors.New("the file seems to be truncated")

// checkEnd rejects a source that was read to its end, if it stops within a number and the stored
// value has the same digits and more. A missing line end alone is too common to mean truncation.
func (i *importer) checkEnd() error {
	file, ok := i.src.(interface{ EndsInNumber() bool })
	if i.o.StoredAtEnd == nil || !ok || !file.EndsInNumber() {
		return nil
	}
	last := i.last
	if n := len(i.current.put.Reports); n > 0 {
		i.current.attachValues()
		last = i.current.put.Reports[n-1]
	}
	if last.Subject == "" {
		return nil
	}
	put := protocol.Put{IDs: i.src.Columns(), Keep: protocol.KeepColumns, Reports: []protocol.Report{last}}
	c := comparison{im: i, query: i.o.StoredAtEnd, put: &put, at: map[int]int{}}
	c.choose()
	if err := c.askStored(); err != nil {
		return fmt.Errorf("compare the last row with the stored data: %w", err)
	}
	c.match()
	for _, row := range c.rows {
		for column, stored := range row.now.values {
			read := valueAt(last.Values, column)
			if !sameValue(read, stored) && strings.HasPrefix(digits(stored), digits(read)) {
				return fmt.Errorf("%w: its last line has no line end, and %s of %s is %s, but %s is stored; if that is right, add -yes",
					ErrTruncated, c.ids[column], last.Subject, digits(read), digits(stored))
			}
		}
	}
	return nil
}

func digits(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
