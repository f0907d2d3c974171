package dataset

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// drained returns what a source yields until its end, as text.
func drained(t rapid.TB, next func() (*Record, error)) (list []string) {
	t.Helper()
	for {
		rec, err := next()
		switch {
		case err == io.EOF:
			return list
		case err != nil:
			list = append(list, err.Error())
		default:
			list = append(list, fmt.Sprintf("%+v", *rec))
		}
	}
}

// TestReadAheadYieldsTheRecordsOfTheFile compares what several goroutines read, in blocks of a few
// lines, with what one reads: also where quotation marks stand in wrong places, and where fields
// go over many lines.
func TestReadAheadYieldsTheRecordsOfTheFile(t *testing.T) {
	mapping, err := ParseMapping([]byte("[subject]\ncolumn = subject\nprefix = x:\n[report_date]\ncolumn = report_date\n[attributes]\nname = name + topics\n"+
		"topics = topics\n[indicators]\na = a\n"), "m.ini")
	if err != nil {
		t.Fatal(err)
	}
	table := protocol.Table{Number: 1, Name: "t", Indicators: []protocol.Indicator{{ID: "a"}}}
	lines := []string{"k,2023,\"a,b\",x;y,1\n", "k,2023,,,2.5\n", "k,2022,\"two\nlines\",,1\n", "l,2023,\"it \"\"is\"\"\",z,\r\n", "\n", "l,20x3,,,1\n", "l,2023,n,t,1,2\n",
		"m,2023,a\"b,,1\n", "m,2023,\"open,,1\n", "m,2023,\"a\"b,,1\n", "m,,name,t;u,\n", "\"\n", "n,2021,,,-7\n", "n,2020,,,1e3\n", "o,2021,long name of it,,\n"}
	rapid.Check(t, func(t *rapid.T) {
		good := rapid.IntRange(0, len(lines)-1).Draw(t, "kinds") // few texts have all faults
		text := "subject,report_date,name,topics,a\n" +
			strings.Join(rapid.SliceOfN(rapid.SampledFrom(lines[:good+1]), 0, 60).Draw(t, "lines"), "")
		o := SourceOptions{Name: "f", Table: table}
		if rapid.Bool().Draw(t, "mapped") {
			o.Mapping = mapping
		}
		open := func() *tableSource {
			in := NewInput(strings.NewReader(text))
			src, err := NewCSV(in, o)
			if err != nil {
				t.Fatal(err)
			}
			return src.(*tableSource)
		}
		alone, rec := open(), new(Record)
		want := drained(t, func() (*Record, error) { return rec, alone.Next(rec) })
		a := newAhead(open(), 3, rapid.IntRange(8, 200).Draw(t, "size"))
		defer a.halt()
		if diff := cmp.Diff(want, drained(t, a.next)); diff != "" {
			t.Fatalf("%q:\n%s", text, diff)
		}
	})
}

// TestReadAheadCanBeLeft holds that no goroutine stays behind when an import ends early.
func TestReadAheadCanBeLeft(t *testing.T) {
	text := "subject,report_date\n" + strings.Repeat("k,2023\n", 10_000)
	for taken := range 5 {
		in := NewInput(strings.NewReader(text))
		src, err := NewCSV(in, SourceOptions{})
		if err != nil {
			t.Fatal(err)
		}
		a := newAhead(src.(*tableSource), 2, 100)
		for range 20 * taken {
			if _, err := a.next(); err != nil {
				t.Fatal(err)
			}
		}
		a.halt() // returns when they have ended
	}
}
