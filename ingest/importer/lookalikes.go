package importer

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// unpaddedKey returns a key without the leading zeros of its numeric code.
func unpaddedKey(key string) string {
	from, to := dataset.CodeBounds(key)
	zeros := 0
	for ; from+zeros < to-1 && key[from+zeros] == '0'; zeros++ {
	}
	return key[:from] + key[from+zeros:]
}

// maxCodes bounds the keys that are remembered to find lost zeros.
const maxCodes = 1 << 16

// codeWidths are the usual widths of numeric codes: none, and those of Tokyo, Hong Kong, mainland
// China and the SEC.
var codeWidths = []int{0, 4, 5, 6, 10}

// lostZeros finds subjects whose keys differ only in leading zeros, which a spreadsheet drops.
type lostZeros struct {
	keys  map[string]string // the first key of the file, by unpaddedKey
	twins map[string]string // another key of the file or the table, likewise
	total string            // the subject of the last report, if it is named like a total
}

// add checks the subjects of a batch.
func (l *lostZeros) add(b *batch) {
	if n := len(b.put.Reports); n > 0 {
		if l.total = ""; dataset.IsTotal(b.put.Reports[n-1].Subject) {
			l.total = strings.Clone(b.put.Reports[n-1].Subject)
		}
	}
	if b.fresh == 0 {
		return
	}
	if l.keys == nil {
		l.keys, l.twins = map[string]string{}, map[string]string{}
	}
	last := ""
	for n := range b.put.Reports {
		if key := b.put.Reports[n].Subject; key != last {
			l.addKey(key)
			last = key
		}
	}
}

func (l *lostZeros) addKey(key string) {
	if from, to := dataset.CodeBounds(key); from == to {
		return
	}
	switch first, ok := l.keys[unpaddedKey(key)]; {
	case !ok && len(l.keys) < maxCodes:
		key = strings.Clone(key)
		l.keys[unpaddedKey(key)] = key
	case ok && first != key:
		l.twins[unpaddedKey(first)] = strings.Clone(key)
	}
}

// twinsAtOnce is the number of keys in one query of findStoredTwins. Nearly none of them exists, so
// the cost is that of the round trip.
const twinsAtOnce = 2_048

// findStoredTwins looks for the codes of the file in the table, padded to other widths.
func (i *importer) findStoredTwins() error {
	if i.o.Stored == nil || i.o.Table.Number == 0 {
		return nil
	}
	var others []string
	for short, key := range i.zeros.keys {
		for _, width := range codeWidths {
			if other := dataset.PadCode(short, width); other != key && (width == 0 || other != short) && len(other) <= protocol.MaxKeyLen {
				others = append(others, other)
			}
		}
	}
	for some := range slices.Chunk(others, twinsAtOnce) {
		if err := i.addStored(some); err != nil {
			return err
		}
	}
	return nil
}

// addStored checks those of some subjects that have reports in the table.
func (i *importer) addStored(subjects []string) error {
	var r protocol.Result
	q := protocol.Period{Subjects: subjects, View: protocol.View{Table: i.o.Table.Name, IDs: []string{protocol.ReportDateField}}}
	err := i.o.Stored(i.ctx, &q, &r)
	if half := len(subjects) / 2; errors.Is(err, protocol.ErrTooLarge) && half > 0 {
		return errors.Join(i.addStored(subjects[:half]), i.addStored(subjects[half:]))
	}
	for n := range r.Subjects {
		i.zeros.addKey(r.Subjects[n].Key)
	}
	return err
}

// lookalikes returns warnings about subjects and new indicators that probably exist under another
// spelling.
func (i *importer) lookalikes() (warnings []string) {
	if err := i.findStoredTwins(); err != nil {
		warnings = append(warnings, fmt.Sprintf("cannot compare the subject codes with the stored ones: %v", err))
	}
	if z := &i.zeros; len(z.twins) > 0 {
		code, more := slices.Min(slices.Collect(maps.Keys(z.twins))), ""
		short, long := z.keys[code], z.twins[code]
		if len(short) > len(long) {
			short, long = long, short
		}
		if len(z.twins) > 1 {
			more = fmt.Sprintf(" (%d such pairs)", len(z.twins))
		}
		from, to := dataset.CodeBounds(long)
		warnings = append(warnings, fmt.Sprintf("the subjects %s and %s differ only in leading zeros%s; if they are the same, import with -pad %d",
			short, long, more, to-from))
	}
	if i.zeros.total != "" {
		warnings = append(warnings, fmt.Sprintf("the last row is read as the subject %q; if it is a sum of the others, remove it", i.zeros.total))
	}
	for _, name := range i.src.Created() {
		if other := dataset.OtherCase(&i.o.Table, name); other != "" {
			warnings = append(warnings, fmt.Sprintf("the new indicator %q differs from %q only in letter case; without -create, the column "+
				"is imported as %q", name, other, other))
		}
	}
	return warnings
}
