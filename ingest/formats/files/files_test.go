package files

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// plain is a canonical file; each test packs or writes it in another way.
const plain = "subject,report_date,name,income\n33:1,2023-12-31,营业 Größe,1.5\n"

// put writes a file into a directory of the test.
func put(t testing.TB, name string, data []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, data, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// read returns the reports of a file, read by words such as "sheet=Figures".
func read(t testing.TB, path string, words ...string) ([]string, error) {
	t.Helper()
	given := map[string]string{}
	for _, w := range words {
		name, value, _ := strings.Cut(w, "=")
		given[name] = value
	}
	o := dataset.SourceOptions{Name: filepath.Base(path), Table: protocol.Table{Name: "t"}, Create: true}
	if len(given) > 0 {
		var err error
		if o.Mapping, err = dataset.ReadMapping("", given); err != nil {
			return nil, err
		}
	}
	f, err := Open(context.Background(), path, nil, o)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err := f.Close(); err != nil {
			t.Error(err)
		}
	}()
	return reports(f)
}

func reports(src dataset.Source) (lines []string, err error) {
	var rec dataset.Record
	for {
		if err := src.Next(&rec); err == io.EOF {
			return lines, nil
		} else if err != nil {
			return lines, err
		}
		line := rec.Report.Subject + " " + times.Format(rec.Report.ReportDate) + " " + rec.Attributes.Name
		for i, v := range rec.Report.Values {
			if v == v {
				line += fmt.Sprintf(" %s=%v", src.Columns()[i], v)
			}
		}
		lines = append(lines, line)
	}
}

func pack(t testing.TB, open func(io.Writer) (io.WriteCloser, error), data string) []byte {
	t.Helper()
	var out bytes.Buffer
	w, err := open(&out)
	if err == nil {
		_, err = io.WriteString(w, data)
	}
	if err == nil {
		err = w.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func zipped(t testing.TB, members ...string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for i := 0; i < len(members); i += 2 {
		m, err := w.Create(members[i])
		if err == nil {
			_, err = io.WriteString(m, members[i+1])
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

func gzipped(t testing.TB, text string) []byte {
	return pack(t, func(w io.Writer) (io.WriteCloser, error) { return gzip.NewWriter(w), nil }, text)
}

// TestPackedAndEncoded holds that one file is the same in every packing and encoding, whatever its
// name is.
func TestPackedAndEncoded(t *testing.T) {
	want := []string{"33:1 2023-12-31 营业 Größe income=1.5"}
	chinese, err := simplifiedchinese.GB18030.NewEncoder().String(plain)
	if err != nil {
		t.Fatal(err)
	}
	wide, err := unicode.UTF16(unicode.BigEndian, unicode.UseBOM).NewEncoder().String(plain)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name  string
		data  []byte
		words []string
	}{
		{"a.csv", []byte(plain), nil}, {"a.txt", []byte("\xef\xbb\xbf" + plain), nil}, {"a.csv.gz", gzipped(t, plain), nil},
		{"a.xz", pack(t, func(w io.Writer) (io.WriteCloser, error) { return xz.NewWriter(w) }, plain), nil},
		{"a.zst", pack(t, func(w io.Writer) (io.WriteCloser, error) { return zstd.NewWriter(w) }, plain), nil},
		{"a.zip", zipped(t, "__MACOSX/x", "?", "d/a.csv", plain), nil}, {"b.zip", zipped(t, "a.csv", plain, "read.me", "x"), []string{"sheet=a.csv"}},
		{"gbk.csv", []byte(chinese), []string{"encoding=gbk"}}, {"utf16.csv", []byte(wide), nil},
		{"gbk.csv.gz", gzipped(t, chinese), []string{"encoding=gb18030"}},
		{"wrong.csv", []byte(`[{"subject":"33:1","report_date":"2023","name":"营业 Größe","income":"1.5"}]`), nil},
		{"a.ndjson", []byte(`{"subject":"33:1","report_date":"2023","name":"营业 Größe","income":1.5}`), nil},
		{"nested.json.gz", gzipped(t, "{\"subject\":\"33:1\",\"report_date\":\"2023\",\n\"name\":\"营业 Größe\",\"income\":1.5}"), nil},
	} {
		got, err := read(t, put(t, c.name, c.data), c.words...)
		if diff := cmp.Diff(want, got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", c.name, err, diff)
		}
	}
}

// TestRefusedFiles holds one line for each file that is not read, which says what to do.
func TestRefusedFiles(t *testing.T) {
	chinese, err := simplifiedchinese.GB18030.NewEncoder().String(plain)
	if err != nil {
		t.Fatal(err)
	}
	encrypted := zipped(t, "a.csv", plain)
	for _, mark := range []string{"PK\x03\x04", "PK\x01\x02"} { // the flags stand behind the versions
		at := bytes.Index(encrypted, []byte(mark)) + 4
		if mark == "PK\x01\x02" {
			at += 2
		}
		encrypted[at+2] |= encryptedBit
	}
	cutShort := gzipped(t, plain+strings.Repeat("33:1,2023-12-31,x,1\n", 100))
	for _, c := range []struct {
		name  string
		data  []byte
		words []string
		want  string
	}{
		{"gbk.csv", []byte(chinese), nil, "line 2 is not UTF-8; specify the file's encoding with -encoding, usually gb18030"},
		{"gbk.csv", []byte(chinese), []string{"encoding=big5"}, "line 2 is not big5"},
		{"unmarked.csv", []byte("s\x00u\x00b\x00\xe9\x00"), nil, "specify -encoding utf-16le or utf-16be"},
		{"dump.csv", []byte("\ufeff-- MySQL dump \xe9\n"), nil, "it is SQL, not CSV"},
		{"a.7z", []byte("7z\xbc\xaf\x27\x1c\x00\x04"), nil, "it is a 7z archive; unpack it first"},
		{"a.ods", []byte("PK\x03\x04" + strings.Repeat("\x00", 26) + "mimetypeapplication/vnd.oasis"), nil, "it is an OpenDocument file"},
		{"a.arrow", []byte("ARROW1\x00\x00"), nil, "it is Arrow; write it as Parquet"},
		{"a.arrows", []byte("\xff\xff\xff\xff\x08"), []string{"format=parquet"}, "it is an Arrow stream"},
		{"a.parquet", []byte("PAR1\x15\x04"), []string{"format=csv"}, "it is a Parquet file, not CSV; -format parquet reads it"},
		{"a.csv", []byte(plain), []string{"encoding=klingon"}, "unknown -encoding klingon"},
		{"old.xls", []byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1" + strings.Repeat("\x00", 600)), nil, "save it as .xlsx or CSV"},
		{"locked.xlsx", []byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1E\x00n\x00c\x00r\x00y\x00p\x00t\x00e\x00d\x00P\x00a\x00c\x00k\x00a\x00g\x00e\x00"), nil,
			"it is an encrypted workbook"},
		{"page.xls", []byte("<html><table><tr><td>Code</td></tr></table></html>"), nil, "it is HTML or other markup"},
		{"a.zip", encrypted, nil, "a.csv is encrypted; unpack it first, with its password"},
		{"a.zip", zipped(t, "a.csv", "", "b.csv", ""), nil, "it has 2 files; select one with -sheet: a.csv, b.csv"},
		{"a.zip", zipped(t, "a.csv", "")[:60], nil, "damaged or truncated"},
		{"a.csv.gz", cutShort[:len(cutShort)-9], nil, "the compressed file is truncated"},
		{"a.xlsx", []byte(plain), []string{"format=xlsx"}, "it is not a workbook (.xlsx)"},
		{"a.parquet", []byte("PAR1 and no more"), nil, "the Parquet file is damaged"},
		{"a.db", []byte(plain), []string{"format=sqlite"}, "not a SQLite database"},
	} {
		_, err := read(t, put(t, c.name, c.data), c.words...)
		if err == nil || !strings.Contains(strings.ReplaceAll(err.Error(), "the zip archive has", "it has"), c.want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: %v\nwant %s", c.name, err, c.want)
		}
	}
	if _, err := read(t, t.TempDir()); !errors.Is(err, ErrForm) {
		t.Errorf("a directory: %v", err)
	}
}

// zeros is a file that is all spaces, without an end.
type zeros struct{ left int64 }

func (z *zeros) Read(p []byte) (int, error) {
	if z.left <= 0 {
		return 0, io.EOF
	}
	n := min(int64(len(p)), z.left)
	clear(p[:n])
	z.left -= n
	return int(n), nil
}

// TestBombsAreRefused holds that content which grows beyond reason ends the reading.
func TestBombsAreRefused(t *testing.T) {
	b := bounded{r: &zeros{1 << 40}, packed: func() int64 { return 1 << 10 }}
	n, err := io.Copy(io.Discard, &b)
	if !errors.Is(err, ErrBomb) || n > fairContent+1<<20 {
		t.Errorf("%d bytes, %v", n, err)
	}
	b = bounded{r: &zeros{fairContent + 1<<20}, packed: func() int64 { return 4 << 20 }}
	if _, err := io.Copy(io.Discard, &b); err != nil {
		t.Errorf("content of a usual ratio: %v", err)
	}
}

// TestDatabasesByQuery holds that any SQLite database is read by a query.
func TestDatabasesByQuery(t *testing.T) {
	path := filepath.Join(t.TempDir(), "own.db")
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.Exec("create table prices(code text, day date, close real); insert into prices values('33:1', '2023-12-31', 1.234), ('33:2', '2023-12-31', null)"); err != nil {
		t.Fatal(err)
	}
	got, err := read(t, path, "query=select code as subject, day as report_date, close from prices order by code")
	if diff := cmp.Diff([]string{"33:1 2023-12-31  close=1.234", "33:2 2023-12-31 "}, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	if _, err := read(t, path); err == nil || !strings.Contains(err.Error(), "-query 'SELECT * FROM prices'") {
		t.Error(err)
	}
	if _, err := read(t, path, "query=delete from prices"); err == nil {
		t.Error("a query has deleted rows")
	}
}
