package store

import (
	"encoding/hex"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/kamaitachi/kamaitachi/internal/base/newer"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func tableWithParts() *protocol.Table {
	return &protocol.Table{Number: 1, Name: "f", DefaultReportType: "q", Keep: "9y", ReportTypes: []string{"a", "q"},
		Amendments: protocol.AmendmentsMerge, Splits: "f.a",
		Indicators: []protocol.Indicator{{ID: "a", Unit: "/share"}, {ID: "b", Unit: "/share", PerShare: true}, {ID: "c", PerShare: true}}}
}

func unhex(t *testing.T, text string) []byte {
	t.Helper()
	b, err := hex.DecodeString(strings.ReplaceAll(text, " ", ""))
	must(t, err)
	return b
}

// The bytes are those of FORMAT.md. If this test fails, existing stores cannot be read.
func TestTableVersion4Bytes(t *testing.T) {
	record := unhex(t, "04 0166 0171 00 00 03 0161 00 00 062f7368617265 00 0162 00 00 062f7368617265 00 0163 00 00 00 00"+
		"01 03 023979  02 04 0161 0171  03 01 02  04 04 03662e61  05 02 00 02")
	if got := appendTable(nil, tableWithParts()); !reflect.DeepEqual(got, record) {
		t.Errorf("written as %x, want %x", got, record)
	}
	if got, err := decodeTable(1, record); err != nil || !reflect.DeepEqual(&got, tableWithParts()) {
		t.Errorf("read as %+v, %v", got, err)
	}
}

func TestTablePartsAreReadStrictly(t *testing.T) {
	for parts, want := range map[string]string{
		"": "newer than its contents", "03 01 02 01 03 023979": "follows part 3", "03 01 02 03 01 02": "follows part 3", "03 01 01": "canonical",
		"01 00": "its part 1", "01 02 0139": "positive number", "05 01 01": "position 1 of 1", "05 02 00 00": "canonical", "03 02 02 00": "trailing",
		"7f 01 00": "does not know (127)", "03": "",
	} {
		_, err := decodeTable(1, unhex(t, "04 0166 0171 00 00 01 0161 00 00 00 00"+parts))
		if err == nil || !strings.Contains(err.Error(), want) || errors.Is(err, newer.Err) != strings.HasPrefix(parts, "7f") {
			t.Errorf("parts %q: %v, want %q", parts, err, want)
		}
	}
}

// Release 0.1.0 would report a table with parts as damage, so the first one raises the format.
func TestTablePartsRaiseTheFormat(t *testing.T) {
	o := memOptions(vfs.NewMem())
	implied := &protocol.Table{Number: 1, Name: "f", Indicators: []protocol.Indicator{{ID: "eps", Unit: "USD/share", PerShare: true}}}
	for i, step := range []struct {
		table  *protocol.Table
		format string
	}{{implied, "kamaitachi/1"}, {tableWithParts(), "kamaitachi/2"}, {implied, "kamaitachi/2"}} {
		s := mustOpen(t, "db", o)
		commit(t, s, uint64(i+1), func(b *Batch) { b.PutTable(step.table) })
		must(t, s.Close())
		s = mustOpen(t, "db", o)
		format, err := get(s.db, keyFormat)
		must(t, err)
		tables, err := s.Tables()
		must(t, err)
		if string(format) != step.format || s.Extended() != (i > 0) || !reflect.DeepEqual(&tables[0], step.table) {
			t.Errorf("step %d: format %s, extended %t, table %+v", i, format, s.Extended(), tables[0])
		}
		must(t, s.Close())
	}
}

func TestShareCountsPartBytes(t *testing.T) {
	table := protocol.Table{Number: 1, Name: "f", DefaultReportType: "q", Indicators: []protocol.Indicator{{ID: "a"}, {ID: "b", Shares: true}}}
	record := unhex(t, "04 0166 0171 00 00 02 0161 00 00 00 00 0162 00 00 00 00  0a 01 01")
	if got := appendTable(nil, &table); !reflect.DeepEqual(got, record) {
		t.Errorf("written as %x, want %x", got, record)
	}
	if got, err := decodeTable(1, record); err != nil || !reflect.DeepEqual(got, table) {
		t.Errorf("read as %+v, %v", got, err)
	}
}
