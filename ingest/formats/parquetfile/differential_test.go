package parquetfile

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"

	arrow "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/compress"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

var (
	codecs = []compress.Compression{compress.Codecs.Uncompressed, compress.Codecs.Snappy, compress.Codecs.Gzip,
		compress.Codecs.Brotli, compress.Codecs.Zstd, compress.Codecs.Lz4Raw}
	encodings = []arrow.Encoding{arrow.Encodings.DeltaBinaryPacked, arrow.Encodings.RLE, arrow.Encodings.DeltaLengthByteArray,
		arrow.Encodings.DeltaByteArray, arrow.Encodings.RLEDict, arrow.Encodings.Plain, arrow.Encodings.ByteStreamSplit, arrow.Encodings.PlainDict}
)

// recipe describes a generated file.
type recipe struct {
	codec    compress.Compression
	encoding arrow.Encoding
	pages    arrow.DataPageVersion
	rows     int
}

// recipes returns every codec with every encoding and page version at small sizes, and each codec
// and encoding once at large ones. With -short each codec and encoding is read with both page
// versions, but not in every combination.
func recipes() (list []recipe) {
	for e, encoding := range encodings {
		for v, pages := range []arrow.DataPageVersion{arrow.DataPageV1, arrow.DataPageV2} {
			for c, codec := range codecs {
				sizes := []int{1, 9, 600}
				switch diagonal := c == e%len(codecs); {
				case testing.Short() && !diagonal:
					continue
				case !testing.Short() && diagonal:
					sizes = append(sizes, []int{100_000, 10_000}[(e+v)%2])
				}
				for _, rows := range sizes {
					list = append(list, recipe{codec, encoding, pages, rows})
				}
			}
		}
	}
	return list
}

// TestAgainstArrow holds the reader to arrow-go, which writes the files and reads them back.
func TestAgainstArrow(t *testing.T) {
	for seed, r := range recipes() {
		t.Run(fmt.Sprintf("%s/%s/v%d/%d", r.codec, r.encoding, r.pages+1, r.rows), func(t *testing.T) {
			t.Parallel()
			kinds := kindsFor(r.encoding)
			compareWithArrow(t, r.generate(t, kinds, rand.New(rand.NewPCG(uint64(seed), 0))), kinds, r.rows)
		})
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func (r recipe) properties() *arrow.WriterProperties {
	options := []arrow.WriterProperty{arrow.WithCompression(r.codec), arrow.WithCompressionLevel(1), arrow.WithDataPageVersion(r.pages),
		arrow.WithDataPageSize(int64(4*r.rows + 1)), arrow.WithBatchSize(int64(r.rows/5 + 1)), arrow.WithDictionaryPageSizeLimit(int64(2*r.rows + 200))}
	switch r.encoding {
	case arrow.Encodings.PlainDict:
		options = append(options, arrow.WithVersion(arrow.V1_0))
	case arrow.Encodings.RLEDict:
	default:
		options = append(options, arrow.WithDictionaryDefault(false), arrow.WithEncoding(r.encoding))
	}
	return arrow.NewWriterProperties(options...)
}

// generate writes a file of two row groups with several pages each. Columns vary in their share of
// nulls and their number of distinct values, so that pages compress well and badly, and some
// dictionaries overflow.
func (r recipe) generate(t *testing.T, kinds []kind, random *rand.Rand) []byte {
	var fields schema.FieldList
	for i, k := range kinds {
		repetition := []arrow.Repetition{arrow.Repetitions.Required, arrow.Repetitions.Optional}[random.IntN(2)]
		fields = append(fields, must(schema.NewPrimitiveNodeLogical(fmt.Sprint("c", i), repetition, k.logical, k.physical, k.length, -1)))
	}
	var out bytes.Buffer
	w := file.NewParquetWriter(&out, must(schema.NewGroupNode("root", arrow.Repetitions.Required, fields, -1)), file.WithWriterProps(r.properties()))
	for _, rows := range []int{r.rows - r.rows/4, r.rows / 4} {
		if rows == 0 {
			continue
		}
		group := must(w.AppendRowGroupChecked())
		for i, k := range kinds {
			var defined []int16
			if fields[i].RepetitionType() == arrow.Repetitions.Optional {
				defined = make([]int16, rows)
				nulls := []float64{0, 0.01, 0.3, 0.3, 1}[random.IntN(5)]
				if r.codec == compress.Codecs.Brotli && (nulls == 1 || rows < 100) {
					nulls = 0 // arrow-go cannot read back an empty Brotli page
				}
				for row := range defined {
					if random.Float64() >= nulls {
						defined[row] = 1
					}
				}
			}
			if err := k.write(must(group.NextColumn()), random, rows, []int{1, 5, 300, rows}[random.IntN(4)], defined); err != nil {
				t.Fatal(err)
			}
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func compareWithArrow(t *testing.T, data []byte, kinds []kind, rows int) {
	table, err := Open(bytes.NewReader(data), int64(len(data)), nil)
	if err != nil {
		t.Fatal(err)
	}
	var row dataset.Row
	if err := table.Next(&row); err != nil || len(row.Fields) != len(kinds) {
		t.Fatalf("header %q: %v", row.Fields, err)
	}
	other := must(file.NewParquetReader(bytes.NewReader(data)))
	defer other.Close()
	for g := range other.NumRowGroups() {
		group := other.RowGroup(g)
		var checks []check
		for i, k := range kinds {
			column := must(group.Column(i))
			checks = append(checks, must(k.read(column, int(group.NumRows()), column.Descriptor().MaxDefinitionLevel() > 0)))
		}
		for n := range int(group.NumRows()) {
			if err := table.Next(&row); err != nil {
				t.Fatalf("after row %d: %v", row.Line, err)
			}
			for i, check := range checks {
				if want, ok := check(n, row.Types[i], string(row.Fields[i])); !ok {
					t.Fatalf("row %d, %s %s: %q of type %d; arrow-go reads %v", row.Line, kinds[i].physical, kinds[i].logical, row.Fields[i], row.Types[i], want)
				}
			}
		}
	}
	if err := table.Next(&row); err != io.EOF || row.Line != int64(rows) {
		t.Errorf("after row %d of %d: %v", row.Line, rows, err)
	}
}
