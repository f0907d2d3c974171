package xlsx

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/xuri/excelize/v2"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// The number formats of generated workbooks: every predefined one that is the same in all locales,
// East Asian ones, and custom codes of each class.
var (
	builtinFormats = []int{0, 1, 2, 3, 4, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 27, 28, 29, 30, 31, 32, 33, 34, 35, 36,
		37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52, 53, 54, 55, 56, 57, 58}
	customFormats = []string{"yyyy-mm-dd", "d/m/yy h:mm:ss", `yyyy"年"m"月"d"日"`, "[$-409]mmm yyyy;@", "mmmm", "h:mm AM/PM", "mm:ss", "[h]:mm:ss",
		"[mm]:ss", "000000", "00000000", `0.0" days"`, `0.0\d`, "[Red]#,##0.00;(#,##0.00)", "0.000%", "0.00E+00", `#,##0\ "€"`}
)

const generatedColumns = 5

// generator writes random cells of every type as XML.
type generator struct {
	*rand.Rand
	shared []string
}

func xmlText(text string) string {
	var out strings.Builder
	_ = xml.EscapeText(&out, []byte(text)) // a Builder does not fail
	return out.String()
}

func (g *generator) pick(list ...string) string { return list[g.IntN(len(list))] }

func (g *generator) text() string {
	var pieces []string
	for range 1 + g.IntN(3) {
		pieces = append(pieces, g.pick("a", "Größe", "贵州", "😀", " ", "<&>", `"`, "\n", "\t", "1.5", "#N/A", "_x000D_", "_x005F_x0041_", "_x4E2D_", "_x"))
	}
	return `<t xml:space="preserve">` + xmlText(strings.Join(pieces, "")) + "</t>"
}

// richText returns the content of a string item: plain, in runs, or with a phonetic hint.
func (g *generator) richText() string {
	switch g.IntN(3) {
	case 0:
		return "<r><rPr><b/></rPr>" + g.text() + "</r><r><t>-</t></r><r>" + g.text() + "</r>"
	case 1:
		return g.text() + `<rPh sb="0" eb="1"><t>hint</t></rPh><phoneticPr fontId="0"/>`
	}
	return g.text()
}

// number returns a number that is a valid day in both date systems, so that it suits every format.
func (g *generator) number() string {
	days := float64(62 + g.IntN(80_000))
	if g.IntN(2) == 0 {
		days += float64(g.IntN(86_400)) / 86_400
	}
	return strconv.FormatFloat(days, g.pick("f", "E")[0], -1, 64)
}

// cell returns the attributes and content of a cell, without its start.
func (g *generator) cell() string {
	style := fmt.Sprintf(` s="%d"`, g.IntN(len(builtinFormats)+len(customFormats)))
	switch g.IntN(14) {
	case 0:
		return style + "/>"
	case 1:
		g.shared = append(g.shared, "<si>"+g.richText()+"</si>")
		return fmt.Sprintf(`%s t="s"><v>%d</v></c>`, style, len(g.shared)-1)
	case 2:
		return fmt.Sprintf(` t="s"><v>%d</v></c>`, g.IntN(len(g.shared)))
	case 3:
		return style + ` t="inlineStr"><is>` + g.richText() + "</is></c>"
	case 4:
		return ` t="str"><f>A1</f><v>` + g.pick("", "a b", "&lt;", "12") + "</v></c>"
	case 5:
		return ` t="b"><v>` + g.pick("0", "1") + "</v></c>"
	case 6:
		return style + ` t="e"><v>` + g.pick("#N/A", "#REF!", "#DIV/0!") + "</v></c>"
	case 7:
		return ` t="d"><v>` + time.Date(1800+g.IntN(400), 1, g.IntN(365), 0, 0, g.IntN(2)*g.IntN(86_400), 0, time.UTC).Format("2006-01-02T15:04:05") + "</v></c>"
	case 8:
		return "><v>" + strconv.FormatFloat(g.NormFloat64()*math.Pow10(g.IntN(60)-30), 'G', 17, 64) + "</v></c>"
	case 9:
		return style + "><f>A1</f>" + g.pick("", "<v/>", "<v>"+g.number()+"</v>") + "</c>"
	}
	return style + g.pick("", ` t="n"`) + "><v>" + g.number() + "</v></c>"
}

func generatedStyles() string {
	var codes, styles strings.Builder
	for _, id := range builtinFormats {
		fmt.Fprintf(&styles, `<xf numFmtId="%d" applyNumberFormat="1"/>`, id)
	}
	for i, code := range customFormats {
		fmt.Fprintf(&codes, `<numFmt numFmtId="%d" formatCode="%s"/>`, 164+i, xmlText(code))
		fmt.Fprintf(&styles, `<xf numFmtId="%d" applyNumberFormat="1"/>`, 164+i)
	}
	return "<styleSheet " + mainSpace + "><numFmts>" + codes.String() + "</numFmts><cellXfs>" + styles.String() + "</cellXfs></styleSheet>"
}

// generate returns a workbook of n rows, with gaps between rows and cells and a few merged ranges.
func generate(t *testing.T, n int, date1904 bool) []byte {
	g := generator{rand.New(rand.NewPCG(uint64(n), uint64(len(t.Name())))), []string{"<si><t>first</t></si>"}}
	var data strings.Builder
	var merged []string
	for i, line := 0, 1; i < n; i, line = i+1, line+1 {
		if i%10 == 9 {
			line += g.IntN(3)
		}
		if i%10 == 3 && i+2 < n && len(merged) < 20 {
			merged = append(merged, fmt.Sprintf("B%d:%s%d", line, g.pick("C", "D"), line+g.IntN(3)))
		}
		fmt.Fprintf(&data, `<row r="%d">`, line)
		for column := range generatedColumns {
			if g.IntN(8) > 0 {
				fmt.Fprintf(&data, `<c r="%c%d"%s`, 'A'+column, line, g.cell())
			}
		}
		data.WriteString("</row>" + g.pick("", "\r\n"))
	}
	p := partsOf(sheetOf(data.String(), merged...), "<sst "+mainSpace+">"+strings.Join(g.shared, "")+"</sst>")
	p[workbookPart], p[stylesPart] = workbookOf(fmt.Sprintf(`<workbookPr date1904="%t"/>`, date1904), ""), generatedStyles()
	return p.pack(t)
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// displayedStyles classifies the generated formats by what excelize displays for sample numbers, so
// that the oracle shares no parsing of format codes with the reader.
func displayedStyles(t *testing.T) []style {
	samples := []string{"45291.75", "45691.75", "7"} // the first two have the same time of day
	var data strings.Builder
	styles := make([]style, len(builtinFormats)+len(customFormats))
	for s := range styles {
		fmt.Fprintf(&data, `<row r="%d">`, s+1)
		for i, sample := range samples {
			fmt.Fprintf(&data, `<c r="%c%d" s="%d"><v>%s</v></c>`, 'A'+i, s+1, s, sample)
		}
		data.WriteString("</row>")
	}
	p := partsOf(sheetOf(data.String()), "<sst "+mainSpace+"/>")
	p[stylesPart] = generatedStyles()
	f := must(excelize.OpenReader(bytes.NewReader(p.pack(t)), excelize.Options{CultureInfo: excelize.CultureNameZhCN}))
	defer f.Close()
	for s, shown := range must(f.GetRows("a")) {
		digits := strings.NewReplacer(",", "", ".", "").Replace(shown[0])
		switch {
		case strings.Contains(shown[2], "€"):
			styles[s].currency = "€"
		case strings.Trim(shown[2], "0") == "7":
			styles[s].zeros = len(shown[2])
		case strings.Contains(digits, "452"), strings.Contains(digits, "453"): // the number itself
		case strings.HasPrefix(digits, "1087002:"), strings.HasPrefix(digits, "65220120:"): // its hours or minutes
		case shown[0] == shown[1]:
			styles[s].class = classClock
		default:
			styles[s].class = classDate
		}
	}
	return styles
}

// oracle reads cells with excelize.
type oracle struct {
	*excelize.File
	styles   []style
	date1904 bool
	first    map[string]string // the first cell of the range of each merged cell
}

func newOracle(data []byte, styles []style) *oracle {
	f := must(excelize.OpenReader(bytes.NewReader(data), excelize.Options{RawCellValue: true, UnzipXMLSizeLimit: 1 << 30}))
	date1904 := must(f.GetWorkbookProps()).Date1904
	o := &oracle{f, styles, date1904 != nil && *date1904, map[string]string{}}
	for _, r := range must(f.GetMergeCells("a", true)) {
		left, top, _ := excelize.CellNameToCoordinates(r.GetStartAxis()) // excelize has parsed both
		right, bottom, _ := excelize.CellNameToCoordinates(r.GetEndAxis())
		for column := left; column <= right; column++ {
			for row := top; row <= bottom; row++ {
				o.first[must(excelize.CoordinatesToCellName(column, row))] = r.GetStartAxis()
			}
		}
	}
	return o
}

// cell returns a cell with the prefix of its type.
func (o *oracle) cell(name string) string {
	if first, ok := o.first[name]; ok {
		name = first
	}
	value := must(o.GetCellValue("a", name))
	local := func(t time.Time) string {
		return "l:" + strings.TrimSuffix(t.Round(time.Second).Format("2006-01-02T15:04:05"), "T00:00:00")
	}
	switch must(o.GetCellType("a", name)) {
	case excelize.CellTypeSharedString, excelize.CellTypeInlineString, excelize.CellTypeFormula:
		return value
	case excelize.CellTypeBool:
		return strconv.FormatBool(must(strconv.ParseBool(value)))
	case excelize.CellTypeError:
		return "e:" + value
	case excelize.CellTypeDate:
		return local(must(time.Parse("2006-01-02T15:04:05", value)))
	}
	if value == "" && must(o.GetCellFormula("a", name)) != "" {
		return uncomputedAt(name)
	} else if value == "" {
		return ""
	}
	s, v := o.styles[must(o.GetCellStyle("a", name))], must(strconv.ParseFloat(value, 64))
	switch {
	case s.class != classNumber:
		return local(must(excelize.ExcelDateToTime(v, o.date1904)))
	case s.currency != "":
		return "m:" + value + " " + s.currency
	case s.zeros > 1 && v == math.Trunc(v):
		return "n:" + must(o.GetCellValue("a", name, excelize.Options{}))
	}
	return "n:" + value
}

// compare reads a workbook with both implementations.
func compare(t *testing.T, data []byte, n int, styles []style) {
	o := newOracle(data, styles)
	defer o.Close()
	table := must(openBytes(data, Options{Merged: MergedFill}))
	defer table.Close()
	var row dataset.Row
	for range n {
		if err := table.Next(&row); err != nil || len(row.Fields) > generatedColumns {
			t.Fatalf("row %d: %q, %v", row.Line, row.Fields, err)
		}
		for column := range generatedColumns {
			name, got := must(excelize.CoordinatesToCellName(column+1, int(row.Line))), ""
			if column < len(row.Fields) {
				got = prefixes[row.Types[column]] + string(row.Fields[column])
			}
			if want := o.cell(name); got != want {
				t.Fatalf("%s: %q, but excelize reads %q (style %d)", name, got, want, must(o.GetCellStyle("a", name)))
			}
		}
	}
	if err := table.Next(&row); err != io.EOF {
		t.Errorf("after %d rows: %v", n, err)
	}
}

func TestGeneratedWorkbooksMatchExcelize(t *testing.T) {
	styles := displayedStyles(t)
	for s, id := range builtinFormats {
		if got := builtinStyle(id); got.class != styles[s].class {
			t.Errorf("format %d has class %d, but excelize displays class %d", id, got.class, styles[s].class)
		}
	}
	for i, code := range customFormats {
		if got, want := styleOf(code), styles[len(builtinFormats)+i]; got.class != want.class {
			t.Errorf("format %s has class %d, but excelize displays class %d", code, got.class, want.class)
		}
	}
	for _, n := range []int{1, 2, 10, 100, 1_000, 10_000, 100_000} {
		for _, date1904 := range []bool{false, true} {
			if n > 1_000 && testing.Short() || n == 100_000 && date1904 {
				continue
			}
			t.Run(fmt.Sprintf("rows=%d,1904=%t", n, date1904), func(t *testing.T) { compare(t, generate(t, n, date1904), n, styles) })
		}
	}
}
