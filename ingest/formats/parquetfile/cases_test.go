package parquetfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

func mapping(t *testing.T, word, value string) *dataset.Mapping {
	t.Helper()
	m, err := dataset.ReadMapping("", map[string]string{word: value})
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestFilesOfOtherWriters reads files of apache/parquet-testing. The expected rows are pyarrow's.
func TestFilesOfOtherWriters(t *testing.T) {
	lz4 := []string{"c0|c1|v11", "1593604800|abc|42", "1593604800|def|7.7", "1593604801|abc|42.125", "1593604801|def|7.7"}
	for name, c := range map[string]struct {
		rows  int
		first []string
		err   error
	}{
		"lz4_raw_compressed_larger":         {rows: 10_000, first: []string{"a", "c7ce6bef-d5b0-4863-b199-8ea8c7fb117b", "e8fb9197-cb9f-4118-b67f-fbfa65f61843"}},
		"hadoop_lz4_compressed":             {rows: 4, first: lz4},
		"non_hadoop_lz4_compressed":         {rows: 4, first: lz4},
		"datapage_v2_empty_datapage.snappy": {rows: 1, first: []string{"value", ""}},
		"column_chunk_key_value_metadata":   {first: []string{"column1|column2"}},
		"repeated_no_annotation":            {rows: -1, err: ErrNested},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := read(must(os.ReadFile(need.Case(t, "parquet-testing/"+name+".parquet"))), nil)
			if !errors.Is(err, c.err) || len(got)-1 != c.rows {
				t.Fatalf("%d rows, %v; want %d, %v", len(got)-1, err, c.rows, c.err)
			}
			if diff := cmp.Diff(c.first, got[:len(c.first)]); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// withFooter returns a file with a changed footer.
func withFooter(data []byte, change func(*format.FileMetaData)) []byte {
	end := len(data) - lengthBytes - len(magic)
	start := end - int(binary.LittleEndian.Uint32(data[end:]))
	var meta format.FileMetaData
	if err := thrift.Unmarshal(new(thrift.CompactProtocol), data[start:end], &meta); err != nil {
		panic(err)
	}
	change(&meta)
	footer := must(thrift.Marshal(new(thrift.CompactProtocol), &meta))
	return append(binary.LittleEndian.AppendUint32(append(bytes.Clone(data[:start]), footer...), uint32(len(footer))), magic...)
}

func TestFooterMustMatchThePages(t *testing.T) {
	declare := func(rows int64) func(*format.FileMetaData) {
		return func(m *format.FileMetaData) {
			m.NumRows, m.RowGroups[0].NumRows = rows, rows
			for i := range m.RowGroups[0].Columns {
				m.RowGroups[0].Columns[i].MetaData.NumValues = rows
			}
		}
	}
	data := write(t, sample(50))
	for _, c := range []struct {
		change func(*format.FileMetaData)
		reason error
		text   string
	}{
		{func(m *format.FileMetaData) { m.NumRows = 51 }, ErrDamaged, "declares 51 rows, but the row groups have 50"},
		{func(m *format.FileMetaData) { m.NumRows = 0 }, ErrDamaged, "declares 0 rows"},
		{func(m *format.FileMetaData) { m.NumRows, m.RowGroups[0].NumRows = 49, 49 }, ErrDamaged, "50 values for 49 rows"},
		{declare(60), ErrDamaged, "10 rows fewer"},
		{declare(40), ErrDamaged, "more rows"},
		{func(m *format.FileMetaData) { m.RowGroups[0].Columns[0].MetaData.Codec = format.LZO }, ErrUnsupported, "LZO"},
		{func(m *format.FileMetaData) { m.RowGroups[0].Columns[0].MetaData.Codec = format.Lz4Raw }, ErrDamaged, "LZ4_RAW"},
	} {
		if got, err := read(withFooter(data, c.change), nil); !errors.Is(err, c.reason) || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%d lines, %v; want %q", len(got), err, c.text)
		}
	}
}

// TestPeriods holds ordinals to the end_time that pandas gives for them.
func TestPeriods(t *testing.T) {
	for _, c := range []struct {
		freq    string
		ordinal int64
		want    string
	}{
		{"D", 19722, "2023-12-31"}, {"M", -1, "1969-12-31"}, {"M", 649, "2024-02-29"}, {"Q-DEC", 215, "2023-12-31"},
		{"Q-MAR", 216, "2023-06-30"}, {"Y-JUN", 54, "2024-06-30"}, {"A-DEC", 53, "2023-12-31"}, {"W-SUN", 1, "1970-01-04"},
		{"W-FRI", 2818, "2024-01-05"}, {"B", 2, "1970-01-05"}, {"B", -4, "1969-12-26"}, {"h", 25, "1970-01-02T01:00:00"},
		{"2M", 1, "period[2M] is not supported"}, {"D", math.MinInt64, "outside the years"}, {"M", 1e6, "outside the years"},
	} {
		got, typ := periodWriter(c.freq)(nil, binary.NativeEndian.AppendUint64(nil, uint64(c.ordinal)))
		if string(got) != c.want && (typ != cells.Unusable || !strings.Contains(string(got), c.want)) {
			t.Errorf("period %d of %s is %s, want %s", c.ordinal, c.freq, got, c.want)
		}
	}
}

// TestEveryFloat16 holds that distinct half-precision numbers stay distinct and in order.
func TestEveryFloat16(t *testing.T) {
	known := map[uint16]string{0: "0", 1: "6e-08", 0x0400: "6.104e-05", 0x3231: "0.1935", 0x3c00: "1", 0x7bff: "65504", 0x7c00: "+Inf", 0x7e00: "", 0xbe00: "-1.5"}
	text := func(bits uint16) string {
		got, _ := appendFloat16(nil, binary.LittleEndian.AppendUint16(nil, bits))
		return string(got)
	}
	for bits, want := range known {
		if got := text(bits); got != want {
			t.Errorf("%#04x is %s, want %s", bits, got, want)
		}
	}
	last := -1.0
	for bits := range uint16(0x7c00) {
		v := must(strconv.ParseFloat(text(bits), 64))
		if v <= last {
			t.Fatalf("%#04x is %v, after %v", bits, v, last)
		}
		last = v
	}
}
