package xlsx

import (
	"archive/zip"
	"bytes"
	"errors"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func file(t testing.TB, name string) []byte {
	t.Helper()
	data, err := os.ReadFile("testdata/" + name)
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// TestWorkbooksOfOtherPrograms holds what pandas writes by its two libraries: dates are dates,
// numbers have all their digits, and texts their characters.
func TestWorkbooksOfOtherPrograms(t *testing.T) {
	want := []string{
		"subject|report_date|name|revenue|eps",
		"sh:600519|l:2023-12-31|贵州茅台|n:150560330316.45|n:59.49",
		"sz:000001|l:2023-09-30|平安 & <银行>||n:0.3333333333333333",
	}
	for _, name := range []string{"openpyxl.xlsx", "xlsxwriter.xlsx"} {
		got, err := rows(t, file(t, name), Options{})
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s\n%s", name, diff)
		}
	}
}

// TestSheetsAndMergedCells holds the options, and that merged cells are not taken for empty ones in
// silence.
func TestSheetsAndMergedCells(t *testing.T) {
	data := file(t, "merged.xlsx")
	got, err := rows(t, data, Options{Sheet: "Figures", Skip: 1, Merged: MergedFill})
	want := []string{"Code|Year end|Revenue|Margin", "n:000001|l:2023-12-31|n:1234.5|n:0.125", "n:000001|l:2022-12-31|e:#N/A|" + uncomputedAt("D4")}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	if got, err = rows(t, data, Options{Sheet: "Figures", Skip: 1, Merged: MergedFirst}); err != nil || got[2] != "|l:2022-12-31|e:#N/A|"+uncomputedAt("D4") {
		t.Errorf("%v, %q", err, got)
	}
	_, err = rows(t, data, Options{Sheet: "Figures", Skip: 1})
	if !errors.Is(err, ErrMerged) || !strings.Contains(err.Error(), "A3:A4; -merged fill") {
		t.Error(err)
	}
	if _, err = rows(t, data, Options{Sheet: "Table"}); !errors.Is(err, ErrSheet) || !strings.Contains(err.Error(), `"Notes", "Figures"`) {
		t.Error(err)
	}
	if got, err = rows(t, data, Options{}); err != nil || len(got) != 1 || got[0] != "nothing" {
		t.Errorf("the first sheet: %v, %q", err, got)
	}
}

// mutate returns a workbook with one byte of one part changed: the archive itself is valid, so that
// the reader of the part is met.
func mutate(t testing.TB, data []byte, part, at int, to byte) []byte {
	z, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for i, f := range z.File {
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		if i == part%len(z.File) && len(text) > 0 {
			text[at%len(text)] = to
		}
		part, err := w.CreateHeader(&zip.FileHeader{Name: f.Name, Method: zip.Store})
		if err == nil {
			_, err = part.Write(text)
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

// FuzzWorkbook holds that a changed workbook is read or refused, without a panic.
func FuzzWorkbook(f *testing.F) {
	for i := range uint(12) {
		f.Add(i, uint(997*i), byte('<'))
		f.Add(i, uint(313*i), byte('9'))
	}
	data := file(f, "merged.xlsx")
	f.Fuzz(func(t *testing.T, part, at uint, to byte) {
		changed := mutate(t, data, int(part%1000), int(at%1_000_000), to)
		for _, o := range []Options{{}, {Sheet: "Figures", Merged: MergedFill}} {
			rows(t, changed, o)
		}
	})
}

// TestSmallWorkbooksThatGrowAreRefused reads a few kilobytes that would take far more memory.
func TestSmallWorkbooksThatGrowAreRefused(t *testing.T) {
	long := "<sst><si><t>" + strings.Repeat("a", maxText-100) + "</t></si></sst>"
	const shared = `<c t="s"><v>0</v></c>`
	half := strings.Repeat("a", maxText/2+1)
	for _, c := range []struct {
		name, sheet string
		want        error
	}{
		{"a shared string", sheetOf("<row>" + strings.Repeat(shared, 2_000) + "</row>"), errLongRow},
		{"a long string", sheetOf("<row><c><v>" + half + half + "</v></c></row>"), errLongText},
		{"a string in pieces", sheetOf("<row><c><v>" + half + "<!---->" + half + "</v></c></row>"), errLongText},
		{"many runs", sheetOf("<row><c><is><r><t>" + half + "</t></r><r><t>" + half + "</t></r></is></c></row>"), errLongText},
		{"a long tag", sheetOf(`<row x="` + half + half + `"/>`), errLongText},
	} {
		if _, err := rows(t, pack(t, c.sheet, long), Options{Merged: MergedFill}); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// TestLongValuesAreReadOnce reads an attribute of a million closing brackets, which does not finish
// if each of them restarts the scan of the tag.
func TestLongValuesAreReadOnce(t *testing.T) {
	sheet := `<s x="` + strings.Repeat(">", 1_000_000) + `"><sheetData><row><c t="s"><v>0</v></c></row></sheetData></s>`
	if got, err := rows(t, pack(t, sheet, "<sst><si><t>a</t></si></sst>"), Options{}); err != nil || len(got) != 1 || got[0] != "a" {
		t.Errorf("%q, %v", got, err)
	}
}
