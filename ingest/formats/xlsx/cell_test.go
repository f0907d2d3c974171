package xlsx

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const (
	oneString = "<sst><si><t>shared</t></si></sst>"
	// The styles are General, a date, a time of day, a duration and six digits. The date is stored
	// as alternate content, and a conditional format reuses the ID of the custom one.
	fiveStyles = `<styleSheet><numFmts><numFmt numFmtId="164" formatCode="000000"/></numFmts><cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>
		<cellXfs><xf/><mc:AlternateContent><mc:Choice><xf/></mc:Choice><mc:Fallback><xf numFmtId="14"/></mc:Fallback></mc:AlternateContent>
		<xf numFmtId="20"/><xf numFmtId="46"/><xf numFmtId="164"/></cellXfs><dxfs><dxf><numFmt numFmtId="164" formatCode="yy"/></dxf></dxfs></styleSheet>`
	from1904    = `<workbookPr date1904="true"/><x15:workbookPr chartTrackingRefBase="1"/>`
	recalculate = `<calcPr fullCalcOnLoad="1"/>`
)

func uncomputedAt(name string) string {
	text, _ := appendUncomputed([]byte("u:"), name)
	return string(text)
}

func TestCells(t *testing.T) {
	const noDay = "u:A1 has a date format, but %v is not a day of the workbook's calendar"
	for _, c := range []struct{ settings, cells, want string }{
		{"", `<c><v> 1.5 </v></c><c t="s"><v>0</v></c><c t="b"><v>1</v></c><c t="e"><v>#N/A</v></c><c r="F1" s="9"><v>2</v></c><c s="1"/>`,
			"n:1.5|shared|true|e:#N/A||n:2|"},
		{"", `<c t="inlineStr"><v>25</v><is><t>25</t></is></c><c t="inlineStr"><v>6</v></c><c><v>7</v><is><t>7</t></is></c><c><is><t>8</t></is></c>`,
			"25|6|n:7|8"},
		{"", `<c t="str"><v>a<!-- b --><![CDATA[<c>]]>&amp;_x0009_d</v></c><x:c><x:v>1</x:v><extLst><v>2</v></extLst></x:c>`, "a<c>&\td|n:1"},
		{"", `<c t="str"><v>_xD83D__xDE00_ _xD83D_ _x005F_x0041_ _x00e9_ _x41_ _x+041_ _x</v></c>`, "😀 \uFFFD _x0041_ é _x41_ _x+041_ _x"},

		{"", `<c s="1"><v>1</v></c><c s="1"><v>59.5</v></c><c s="1"><v>61</v></c><c s="1"><v>2958465</v></c><c s="1"><v>20231231</v></c>`,
			"l:1900-01-01|l:1900-02-28T12:00:00|l:1900-03-01|l:9999-12-31|n:20231231"},
		{"", `<c s="1"><v>45291.999999999</v></c><c s="1"><v>4.5291E4</v></c><c s="1" t="s"><v>0</v></c>`, "l:2024-01-01|l:2023-12-31|shared"},
		{"", `<c s="1"><v>0</v></c>`, strings.Replace(noDay, "%v", "0", 1)},
		{"", `<c s="1"><v>60</v></c>`, strings.Replace(noDay, "%v", "60", 1)},
		{"", `<c s="1"><v>-400</v></c>`, strings.Replace(noDay, "%v", "-400", 1)},
		{from1904, `<c s="1"><v>0</v></c><c s="1"><v>60</v></c><c s="1"><v>43829</v></c>`, "l:1904-01-01|l:1904-03-01|l:2023-12-31"},
		{"", `<c s="2"><v>0.5</v></c><c s="2"><v>45291.5</v></c><c s="3"><v>1.25</v></c><c s="3"><v>100</v></c>`, "n:0.5|l:2023-12-31T12:00:00|n:1.25|n:100"},
		{from1904, `<c s="2"><v>0.5</v></c><c s="3"><v>1.25</v></c>`, "n:0.5|n:1.25"},
		{"", `<c t="d"><v>2023-12-31</v></c><c t="d"><v>2023-12-31T15:59:59.999</v></c><c t="d"><v>2023-12-31T00:00:00.000Z</v></c><c t="d"><v>12:00:00</v></c>`,
			"l:2023-12-31|l:2023-12-31T16:00:00|i:2023-12-31T00:00:00Z|12:00:00"},
		{"", `<c s="4"><v>1</v></c><c s="4"><v>931.0</v></c><c s="4"><v>1.5</v></c><c s="4"><v>-1</v></c><c s="4"><v>1234567</v></c>`,
			"n:000001|n:000931|n:1.5|n:-1|n:1234567"},

		{"", `<c><f>1-1</f><v>0</v></c><c t="str"><f>""</f><v></v></c><c><f t="shared" si="0"/><v>3</v></c>`, "n:0||n:3"},
		{"", `<c><f>1</f></c><c><f t="shared" si="0"/><v/></c><c t="str"><f>1</f></c>`, uncomputedAt("A1") + "|" + uncomputedAt("B1") + "|" + uncomputedAt("C1")},
		{recalculate, `<c><f>1</f><v>0.0</v></c><c><f>1</f><v>1</v></c><c><v>0</v></c><c t="b"><f>1=2</f><v>0</v></c><c t="s"><f>B9</f><v>0</v></c>`,
			uncomputedAt("A1") + "|n:1|n:0|false|shared"},
		{recalculate, `<c><f t="array" ref="A1:B2">X</f><v>0</v></c><c><v>0</v></c></row><row><c><v>0</v></c></row><row><c><v>0</v></c>`,
			uncomputedAt("A1") + "|" + uncomputedAt("B1") + "\n" + uncomputedAt("A2") + "|" + uncomputedAt("B2") + "\nn:0"},
	} {
		p := partsOf(sheetOf("<row>"+c.cells+"</row>"), oneString)
		p[workbookPart], p[stylesPart] = workbookOf(c.settings, ""), fiveStyles
		got, err := rows(t, p.pack(t), Options{})
		if err != nil || strings.Join(got, "\n") != c.want {
			t.Errorf("%s%s:\n got %q, %v\nwant %q", c.settings, c.cells, got, err, c.want)
		}
	}
}

func TestStyles(t *testing.T) {
	for want, codes := range map[style][]string{
		{}: {"General", "0.00", "#,##0.00", `0.0"d"`, `"Day "0`, "@", "0.0E+00", "[h]:mm", "[mm]:ss", "[S]", "[]0.0", `0.0\m`, `"SZ"000000`,
			`General" days"`, `0.0;"d"d`, "", `0.0"`, `0.0\`},
		{zeros: 1}:          {"0", "[Red]0"},
		{zeros: 6}:          {"000000", "000000_ ", "000000;@", `000000\ `},
		{currency: "€"}:     {`#,##0\ "€"`},
		{currency: "USD"}:   {"[$USD] #,##0"},
		{class: classDate}:  {"yyyy-mm-dd", "d/m/yy", `yyyy"年"m"月"`, "[$-409]mmm yyyy", "MMMM", "yyyy-mm-dd h:mm AM/PM", `"Q;"yy;@`, "yyyy-mm-dd;General"},
		{class: classClock}: {"h:mm", "mm:ss.0", "[$-F400]h:mm:ss AM/PM"},
	} {
		for _, code := range codes {
			if got := styleOf(code); got != want {
				t.Errorf("%s: %+v, want %+v", code, got, want)
			}
		}
	}
}

func TestMergedRanges(t *testing.T) {
	const data = `<row><c><v>1</v></c><c t="str"><v>mergeCell ref="B1:B2"></v></c></row><row r="2"><c r="C2"><v>2</v></c></row><row r="4"/>`
	for _, c := range []struct {
		name, sheet string
		o           Options
		want        []string
	}{
		{"text that resembles a range", sheetOf(data), Options{}, []string{`n:1|mergeCell ref="B1:B2">`, "||n:2", ""}},
		{"a range of one cell", sheetOf(data, "C2"), Options{Skip: 1}, []string{"||n:2", ""}},
		{"a range that starts in a skipped row", sheetOf(data, "C2:D4", "A1:A2", "A1:A2"), Options{Skip: 1, Merged: MergedFill},
			[]string{"n:1||n:2|n:2", "||n:2|n:2"}},
	} {
		got, err := rows(t, pack(t, c.sheet, oneString), c.o)
		if diff := cmp.Diff(c.want, got); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", c.name, err, diff)
		}
	}
	for split := range len("<mergeCell") {
		f := finder{word: []byte("mergeCell")}
		f.Write([]byte("<mergeCell"[:split]))
		f.Write([]byte("<mergeCell"[split:]))
		if !f.found {
			t.Errorf("not found when split at %d", split)
		}
	}
}

func TestSheetChoice(t *testing.T) {
	const (
		hidden = `<sheet name="h" state="veryHidden" r:id="worksheet"/>`
		chart  = `<sheet name="c" r:id="chartsheet"/>`
		plain  = `<sheet name="p_x0020_q" r:id="worksheet"/>`
	)
	for _, c := range []struct{ sheets, name, want string }{
		{plain, "", ""},
		{hidden, "", ""},
		{hidden + chart + plain, "", `reading sheet "p q"; -sheet selects another: "h" (hidden), "c" (chart)`},
		{hidden + plain, "h", `reading sheet "h"`},
		{hidden + chart, "", `no such sheet: no visible sheet has cells; select one with -sheet: "h" (hidden), "c" (chart)`},
		{plain + chart, "c", `no such sheet: "c" is a chart and has no cells; the sheets are "p q", "c" (chart)`},
	} {
		p := partsOf(sheetOf(""), oneString)
		p[workbookPart] = "<workbook><sheets>" + c.sheets + "</sheets></workbook>"
		p[workbookLinks] = linksOf("worksheet", `\XL\Worksheets\sheet%31.xml`, "chartsheet", "chart.xml")
		var got string
		if table, err := openBytes(p.pack(t), Options{Sheet: c.name}); err != nil {
			got = err.Error()
		} else {
			got = table.Note()
			table.Close()
		}
		if got != c.want {
			t.Errorf("%s, -sheet %q:\n got %s\nwant %s", c.sheets, c.name, got, c.want)
		}
	}
}

func TestDamageIsReportedWithItsCause(t *testing.T) {
	const absent = "absent"
	row := func(cells string) string { return sheetOf("<row>" + cells + "</row>") }
	for _, c := range []struct{ part, content, want string }{
		{workbookPart, absent, `it has no part "xl/workbook.xml"`},
		{workbookPart, "<workbook/>", "it has no sheet"},
		{workbookPart, "", "xl/workbook.xml: it has no XML element"},
		{sheetPart, absent, `sheet "a": its part "xl/worksheets/sheet1.xml" is missing`},
		{sheetPart, "<worksheet/>", "it has no sheetData element"},
		{sheetPart, "<worksheet><sheetData><row/>", "after row 1: XML syntax error on line 1: unexpected EOF"},
		{sheetPart, row("<c><v>1</c>"), "row 1: XML syntax error on line 1: element <v> closed by </c>"},
		{sheetPart, row("<c t='str'><v>\xe9</v></c>"), "invalid UTF-8"},
		{sheetPart, `<!DOCTYPE w [<!ENTITY e "1">]>` + row("<c><v>&e;</v></c>"), "invalid character entity &e;"},
		{sheetPart, row(strings.Repeat("<x>", 100)), "nested more than 64 deep"},
		{sheetPart, row(`<c r="B1"/><c r="A1"/>`), "cell A1 is repeated or out of order"},
		{sheetPart, row(`<c r="ZZZZ1"/>`), `invalid cell reference "ZZZZ1"`},
		{sheetPart, row(`<c r="XFD1"/><c/>`), "more than 16384 columns"},
		{sheetPart, row(`<c r="AB1" t="s"><v>1</v></c>`), `cell AB1: shared string "1" does not exist`},
		{sheetPart, row(`<c t="s"><v>x</v></c>`), `shared string "x" does not exist`},
		{sheetPart, sheetOf("<row/>", "A1:B1", "B1:C2"), "the merged ranges A1:B1 and B1:C2 overlap"},
		{sheetPart, sheetOf("<row/>", "B2:A1"), `invalid merged range "B2:A1"`},
		{stringsPart, absent, `shared string "0" does not exist; the workbook has 0`},
		{stringsPart, "<sst><si><t>a</t></si>", "xl/sharedStrings.xml: XML syntax error"},
		{stylesPart, "<styleSheet><cellXfs>", "xl/styles.xml: XML syntax error"},
	} {
		p := partsOf(row(`<c t="s"><v>0</v></c>`), oneString)
		if p[c.part] = c.content; c.content == absent {
			delete(p, c.part)
		}
		if _, err := rows(t, p.pack(t), Options{Merged: MergedFill}); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s = %.80q: %v; want %s", c.part, c.content, err, c.want)
		}
	}
	if _, err := openBytes(parts{"xl/workbook.bin": ""}.pack(t), Options{}); !errors.Is(err, ErrBinary) {
		t.Error(err)
	}
}

// TestFlippedBitsNeverChangeCells damages each byte of an archive in turn.
func TestFlippedBitsNeverChangeCells(t *testing.T) {
	data := pack(t, sheetOf(`<row><c t="s"><v>0</v></c><c><v>12</v></c></row>`), oneString)
	for i := range data {
		damaged := bytes.Clone(data)
		damaged[i] ^= 1
		if got, _ := rows(t, damaged, Options{}); got != nil && !slices.Equal(got, []string{"shared|n:12"}) {
			t.Errorf("byte %d: %q", i, got)
		}
	}
}
