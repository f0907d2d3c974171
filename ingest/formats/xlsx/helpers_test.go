package xlsx

import (
	"archive/zip"
	"bytes"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// prefixes mark the types of cells in expected rows. Text has none.
var prefixes = map[cells.Type]string{cells.Number: "n:", cells.Money: "m:", cells.Local: "l:", cells.Instant: "i:", cells.Error: "e:", cells.Unusable: "u:"}

func openBytes(data []byte, o Options) (*Table, error) {
	z, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return nil, err
	}
	return Open(z, o)
}

// rows returns the rows of a sheet, each as its prefixed cells joined by "|".
func rows(t testing.TB, data []byte, o Options) (lines []string, err error) {
	t.Helper()
	table, err := openBytes(data, o)
	if err != nil {
		return nil, err
	}
	defer table.Close()
	var row dataset.Row
	for {
		if err := table.Next(&row); err == io.EOF {
			return lines, nil
		} else if err != nil {
			return lines, err
		}
		var line []string
		for i, f := range row.Fields {
			line = append(line, prefixes[row.Types[i]]+string(f))
		}
		lines = append(lines, strings.Join(line, "|"))
	}
}

const (
	mainSpace     = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main"`
	linkSpace     = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	workbookPart  = "xl/workbook.xml"
	workbookLinks = "xl/_rels/workbook.xml.rels"
	sheetPart     = "xl/worksheets/sheet1.xml"
	stringsPart   = "xl/sharedStrings.xml"
	stylesPart    = "xl/styles.xml"
)

// parts are the contents of a workbook by name.
type parts map[string]string

// partsOf returns a workbook with one sheet, "a".
func partsOf(sheet, shared string) parts {
	return parts{
		"[Content_Types].xml": `<Types xmlns="http://schemas.openxmlformats.org/package/2006/content-types"/>`,
		"_rels/.rels":         linksOf("officeDocument", workbookPart),
		workbookPart:          workbookOf("", ""),
		workbookLinks:         linksOf("worksheet", "worksheets/sheet1.xml", "sharedStrings", "sharedStrings.xml", "styles", "styles.xml"),
		sheetPart:             sheet,
		stringsPart:           shared,
	}
}

// linksOf returns the relationships of pairs of a kind and a target. The kind is also the ID.
func linksOf(pairs ...string) string {
	var list []string
	for pair := range slices.Chunk(pairs, 2) {
		list = append(list, `<Relationship Id="`+pair[0]+`" Type="`+linkSpace+"/"+pair[0]+`" Target="`+pair[1]+`"/>`)
	}
	return `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">` + strings.Join(list, "") + "</Relationships>"
}

// workbookOf returns a workbook part with elements before and after its list of sheets.
func workbookOf(before, after string) string {
	return `<workbook ` + mainSpace + ` xmlns:r="` + linkSpace + `">` + before +
		`<sheets><sheet name="a" sheetId="1" r:id="worksheet"/></sheets>` + after + "</workbook>"
}

// sheetOf returns a sheet with rows and merged ranges.
func sheetOf(rows string, merged ...string) string {
	ranges := ""
	if len(merged) > 0 {
		ranges = `<mergeCells><mergeCell ref="` + strings.Join(merged, `"/><mergeCell ref="`) + `"/></mergeCells>`
	}
	return "<worksheet " + mainSpace + "><sheetData>" + rows + "</sheetData>" + ranges + "</worksheet>"
}

// pack returns the archive of the parts, without compression.
func (p parts) pack(t testing.TB) []byte {
	t.Helper()
	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, name := range slices.Sorted(maps.Keys(p)) {
		f, err := w.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Store})
		if err == nil {
			_, err = io.WriteString(f, p[name])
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

func pack(t testing.TB, sheet, shared string) []byte {
	t.Helper()
	return partsOf(sheet, shared).pack(t)
}
