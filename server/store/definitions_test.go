package store

import (
	"reflect"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// The bytes are those of FORMAT.md. If this test fails, existing stores cannot be read.
func TestDefinitionsBytes(t *testing.T) {
	table := protocol.Table{Number: 1, Name: "f", DefaultReportType: "q", Indicators: []protocol.Indicator{{ID: "a"}, {ID: "b", Format: "0%"}},
		Formulas: []protocol.Formula{{ID: "r", Expression: "a/b", Title: "T", Unit: "u", Format: "0", Topic: "p"}},
		Screens: []protocol.SavedScreen{{Name: "s", Known: protocol.KnownAtDate,
			Screen: protocol.Screen{Where: "r>1", Columns: []protocol.ScreenColumn{{Of: "r"}}}}}}
	record := unhex(t, "04 0166 0171 00 00 02 0161 00 00 00 00 0162 00 00 00 00  06 04 01 023025  07 0e 0172 03612f62 0154 0175 0130 0170"+
		"08 13 12 99 a173 a0 00 90 02 00 a0 a3723e31 91 92a0a172")
	if got := appendTable(nil, &table); !reflect.DeepEqual(got, record) {
		t.Errorf("written as %x, want %x", got, record)
	}
	if got, err := decodeTable(1, record); err != nil || !reflect.DeepEqual(got, table) {
		t.Errorf("read as %+v, %v", got, err)
	}
}

func TestDefinitionsAreReadStrictly(t *testing.T) {
	for parts, want := range map[string]string{
		"06 03 01 0130": "position 1 of 1", "06 02 00 00": "canonical", "07 02 0172": "its part 7", "08 02 01 c3": "saved screen 1",
		"08 05 04 92a173a0": "canonical", "0c 04 00 023564": "position 0 of 0 formulas", "07 07 0172 0000000000 0c 02 00 00": "canonical",
	} {
		if _, err := decodeTable(1, unhex(t, "04 0166 0171 00 00 01 0161 00 00 00 00"+parts)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("parts %q: %v, want %q", parts, err, want)
		}
	}
}
