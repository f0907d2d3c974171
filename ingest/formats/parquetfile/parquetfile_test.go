package parquetfile

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/parquet-go/parquet-go"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// report is a row of the files of these tests.
type report struct {
	Subject string    `parquet:"subject,dict"`
	Date    int32     `parquet:"report_date,date"`
	Filed   time.Time `parquet:"declare_date,timestamp(microsecond)"`
	Income  *float64  `parquet:"income,optional"`
	Shares  int64     `parquet:"shares"`
	Price   int64     `parquet:"price,decimal(2:10)"`
	Audited bool      `parquet:"audited"`
}

func write[T any](t testing.TB, rows []T) []byte {
	t.Helper()
	var out bytes.Buffer
	w := parquet.NewGenericWriter[T](&out, parquet.MaxRowsPerRowGroup(1_000), parquet.Compression(&parquet.Zstd))
	if _, err := w.Write(rows); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// read returns the rows of a file as texts.
func read(data []byte, m *dataset.Mapping) (lines []string, err error) {
	table, err := Open(bytes.NewReader(data), int64(len(data)), m)
	if err != nil {
		return nil, err
	}
	var row dataset.Row
	for {
		if err := table.Next(&row); err == io.EOF {
			return lines, nil
		} else if err != nil {
			return lines, err
		}
		lines = append(lines, string(bytes.Join(row.Fields, []byte("|"))))
	}
}

func sample(n int) (rows []report) {
	income := 1.0 / 3
	for i := range n {
		r := report{Subject: "sh:600519", Date: int32(19_722 + i), Filed: time.Date(2024, 4, 3, 8, 30, 0, 0, time.UTC), Shares: int64(i), Price: 170_099, Audited: true}
		if i%2 == 0 {
			r.Income = &income
		}
		rows = append(rows, r)
	}
	return rows
}

// TestTypes holds how values of each type are read, over several groups of rows.
func TestTypes(t *testing.T) {
	got, err := read(write(t, sample(2_500)), nil)
	if err != nil || len(got) != 2_501 {
		t.Fatalf("%d rows, %v", len(got), err)
	}
	want := []string{"subject|report_date|declare_date|income|shares|price|audited",
		"sh:600519|2023-12-31|2024-04-03T08:30:00-00:00|0.3333333333333333|0|170099e-2|true",
		"sh:600519|2024-01-01|2024-04-03T08:30:00-00:00||1|170099e-2|true"}
	if diff := cmp.Diff(want, got[:3]); diff != "" {
		t.Error(diff)
	}
	if last := got[2_500]; !strings.Contains(last, "|2499|") {
		t.Errorf("the last row is %s", last)
	}
}

// TestNestedColumnsAreRefused holds that a list is refused before a row is read, unless it is left
// out.
func TestNestedColumnsAreRefused(t *testing.T) {
	type nested struct {
		Subject string   `parquet:"subject"`
		Tags    []string `parquet:"tags,list"`
	}
	data := write(t, []nested{{"a", []string{"x", "y"}}, {"b", nil}})
	if _, err := read(data, nil); !errors.Is(err, ErrNested) || !strings.Contains(err.Error(), "column tags; ignore it (-ignore tags)") {
		t.Error(err)
	}
	got, err := read(data, mapping(t, "ignore", "tags"))
	if diff := cmp.Diff([]string{"subject|tags", "a|", "b|"}, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
}

// FuzzParquet holds that no panic of the library leaves this package, whatever is changed in a
// file.
func FuzzParquet(f *testing.F) {
	data := write(f, sample(50))
	for i := range uint(40) {
		f.Add(i*uint(len(data))/40, byte(i*37), uint(0))
	}
	f.Add(uint(0), byte('P'), uint(100))
	f.Fuzz(func(t *testing.T, at uint, to byte, cut uint) {
		changed := bytes.Clone(data[:len(data)-int(cut%uint(len(data)))])
		changed[at%uint(len(changed))] = to
		read(changed, nil)
	})
}

// TestChangedFilesAreReadOrRefused holds the same for some hundred changes, in every run of the
// tests.
func TestChangedFilesAreReadOrRefused(t *testing.T) {
	data := write(t, sample(50))
	random := rand.New(rand.NewPCG(1, 2))
	refused := 0
	for range 600 {
		changed := bytes.Clone(data)
		for range 1 + random.IntN(3) {
			at := random.IntN(len(changed))
			if random.IntN(2) == 0 {
				at = len(changed) - 1 - random.IntN(600) // the footer, which says where all else is
			}
			changed[at] = byte(random.IntN(256))
		}
		if _, err := read(changed, nil); err != nil {
			refused++
		}
	}
	if refused < 100 {
		t.Errorf("only %d were refused", refused)
	}
}
