package xlsx

import (
	"archive/zip"
	"bytes"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/kamaitachi/kamaitachi/internal/dataset"
	"github.com/kamaitachi/kamaitachi/internal/dataset/cells"
)

// rows returns the rows of a sheet as texts; an exact field has a mark behind it.
func rows(t testing.TB, data []byte, o Options) (lines []string, err error) {
	t.Helper()
	z, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	table, err := Open(z, o)
	if err != nil {
		return nil, err
	}
	defer table.Close()
	var row dataset.Row
	for {
		if err = table.Next(&row); err != nil {
			break
		}
		var line []string
		for i, f := range row.Fields {
			text := string(f)
			if t := row.Types[i]; t == cells.Number || t == cells.Local {
				text += "!"
			}
			line = append(line, text)
		}
		lines = append(lines, strings.Join(line, "|"))
	}
	if err == io.EOF {
		err = nil
	}
	return lines, err
}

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
		"sh:600519|2023-12-31!|贵州茅台|150560330316.45!|59.49!",
		"sz:000001|2023-09-30!|平安 & <银行>||0.3333333333333333!",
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
	want := []string{"Code|Year end|Revenue|Margin", "000001!|2023-12-31!|1234.5!|0.125!", "000001!|2022-12-31!|#N/A|"}
	if diff := cmp.Diff(want, got); err != nil || diff != "" {
		t.Errorf("%v\n%s", err, diff)
	}
	if got, err = rows(t, data, Options{Sheet: "Figures", Skip: 1, Merged: MergedFirst}); err != nil || got[2] != "|2022-12-31!|#N/A|" {
		t.Errorf("%v, %q", err, got)
	}
	_, err = rows(t, data, Options{Sheet: "Figures", Skip: 1})
	if !errors.Is(err, ErrMerged) || !strings.Contains(err.Error(), "A3:A4; -merged fill") {
		t.Error(err)
	}
	if _, err = rows(t, data, Options{Sheet: "Table"}); !errors.Is(err, ErrSheet) || !strings.Contains(err.Error(), "Notes, Figures") {
		t.Error(err)
	}
	if got, err = rows(t, data, Options{}); err != nil || len(got) != 1 || got[0] != "nothing" {
		t.Errorf("the first sheet: %v, %q", err, got)
	}
}

func TestStyles(t *testing.T) {
	for code, want := range map[string]style{
		"General": {}, "0.00": {}, "#,##0.00": {}, `0.0"d"`: {}, "[Red]0": {}, `"Day "0`: {}, "000000": {zeros: 6}, "0": {zeros: 1}, "@": {},
		"yyyy-mm-dd": {date: true}, "d/m/yy": {date: true}, `yyyy"年"m"月"`: {date: true}, "[$-409]mmm yyyy": {date: true}, "[h]:mm": {date: true},
		`#,##0\ "€"`: {}, "0.0E+00": {},
	} {
		if got := styleOf(code); got != want {
			t.Errorf("%s: %+v, want %+v", code, got, want)
		}
	}
}

// FuzzMarkup compares the names and texts of valid documents with those of encoding/xml.
func FuzzMarkup(f *testing.F) {
	f.Add([]byte(`<?xml version="1.0"?><a x="1>2" y='&lt;"'><!-- <b> --><b>t &amp; &#x4e2d;</b><c/><![CDATA[<d>&amp;]]></a>`))
	f.Add([]byte(`<x:row r="1"><x:c t="s"><x:v>0</x:v></x:c></x:row>`))
	f.Fuzz(func(t *testing.T, data []byte) {
		if bytes.Contains(data, []byte("<!")) || bytes.IndexByte(data, '\r') >= 0 {
			return // declarations are refused, line ends are kept; TestComments has what else begins so
		}
		var want []string
		for d, text := xml.NewDecoder(bytes.NewReader(data)), ""; ; {
			token, err := d.Token()
			if err == io.EOF {
				break
			}
			if err != nil {
				return
			}
			switch token := token.(type) {
			case xml.CharData:
				text += string(token)
			case xml.StartElement:
				want, text = append(want, text+"<"+token.Name.Local), ""
			case xml.EndElement:
				want, text = append(want, text+"</"+token.Name.Local), ""
			}
		}
		var got []string
		for m := newMarkup(bytes.NewReader(data)); ; {
			if err := m.next(); err == io.EOF {
				break
			} else if err != nil {
				t.Fatalf("%q: %v", data, err)
			}
			if m.end {
				got = append(got, string(m.text)+"</"+string(m.name))
				continue
			}
			got = append(got, string(m.text)+"<"+string(m.name))
			if m.self {
				got = append(got, "</"+string(m.name))
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%q\n%s", data, diff)
		}
	})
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

// pack returns a workbook of one sheet with such texts.
func pack(t *testing.T, sheet, texts string) []byte {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, part := range [][2]string{
		{contentTypes, "<Types/>"},
		{"xl/workbook.xml", `<workbook><sheets><sheet name="a" id="1"/></sheets></workbook>`},
		{"xl/_rels/workbook.xml.rels", `<r><Relationship Id="1" Type="x/worksheet" Target="a.xml"/><Relationship Id="2" Type="x/sharedStrings" Target="s.xml"/></r>`},
		{"xl/a.xml", sheet}, {"xl/s.xml", texts},
	} {
		f, err := w.Create(part[0])
		if err == nil {
			_, err = io.WriteString(f, part[1])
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

// TestPlainCellsAreReadAsOthers compares cells that are read at once with the same ones behind a
// second space, which are read tag by tag.
func TestPlainCellsAreReadAsOthers(t *testing.T) {
	const texts = "<sst><si><t>shared</t></si></sst>"
	for _, cells := range []string{
		`<c><v>1.5</v></c><c t="s"><v>0</v></c><c t="s"><v>7</v></c><c t="b"><v>1</v></c><c t="e"><v>#N/A</v></c><c t="str"><v> a </v></c>`,
		`<c r="B1"><v> 2 </v></c><c r="D1" s="1"/><c r="E1" t="inlineStr"><is><t> x y</t></is></c><c><v></v></c><c t="inlineStr"><is><t></t></is></c>`,
		`<c r="B1" s="9"><v>2</v></c><c r="A1"><v>1</v></c>`, `<c r=""><v>1</v></c>`, `<c r="ZZZZ1"><v>1</v></c>`, `<c s="x" t="n"><v>-1e3</v></c>`,
		`<c t="inlineStr"><is><t>a&amp;b</t></is></c><c><f>A1</f><v>3</v></c><c><v><!-- no -->4</v></c><c><v>5</v><x/></c>`, `<c><v>5</v>`, `<c><v>5`,
		`<c t="inlineStr"><v>6</v></c><c t="s"><is><t>in</t></is></c><c r="F1"/><cx r="G1"><v>1</v></cx>`, `<c r="A1" r="B1"><v>1</v></c>`,
	} {
		var read [2]string
		for i, form := range []string{cells, strings.ReplaceAll(strings.ReplaceAll(cells, "<c ", "<c  "), "<c>", "<c >")} {
			got, err := rows(t, pack(t, "<s><sheetData><row>"+form+"</row><row><c><v>1</v></c></row></sheetData></s>", texts), Options{})
			read[i] = fmt.Sprintf("%q, %v", got, err)
		}
		if read[0] != read[1] {
			t.Errorf("%s:\n%s, want\n%s", cells, read[0], read[1])
		}
	}
}

// TestSmallWorkbooksThatGrowAreRefused reads a few kilobytes that would be gigabytes: a long text
// that all cells of a row share, and the same by merged ranges that overlap.
func TestSmallWorkbooksThatGrowAreRefused(t *testing.T) {
	long := "<sst><si><t>" + strings.Repeat("a", maxText-100) + "</t></si></sst>"
	const cell = `<c t="s"><v>0</v></c>`
	for name, sheet := range map[string]string{
		"a shared text": "<s><sheetData><row>" + strings.Repeat(cell, 2_000) + "</row></sheetData></s>",
		"merged ranges": "<s><sheetData><row>" + cell + "</row></sheetData><mergeCells>" + strings.Repeat(`<mergeCell ref="A1:B1"/>`, 2_000) + "</mergeCells></s>",
	} {
		if _, err := rows(t, pack(t, sheet, long), Options{Merged: MergedFill}); !errors.Is(err, errLongRow) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestLongValuesAreReadOnce reads a value of a million closing brackets, which took ten minutes
// when the tag was looked at from its beginning at each.
func TestLongValuesAreReadOnce(t *testing.T) {
	sheet := `<s x="` + strings.Repeat(">", 1_000_000) + `"><sheetData><row><c t="s"><v>0</v></c></row></sheetData></s>`
	if got, err := rows(t, pack(t, sheet, "<sst><si><t>a</t></si></sst>"), Options{}); err != nil || len(got) != 1 || got[0] != "a" {
		t.Errorf("%q, %v", got, err)
	}
}
