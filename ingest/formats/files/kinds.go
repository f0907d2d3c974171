package files

import (
	"bytes"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/formats/jsonrows"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
	"github.com/kamaitachi/kamaitachi/internal/data/filekind"
)

// find unpacks the content and returns its format: that which the user names, or else that of its
// first bytes. The name matters for texts alone.
func (f *file) find(form *dataset.Form) (dataset.Format, error) {
	for packings := 0; ; packings++ {
		unpacked, err := f.unpack(form.Sheet)
		if err != nil {
			return "", err
		}
		if !unpacked {
			break
		}
		if packings == maxPackings {
			return "", fmt.Errorf("%w: it is compressed %d times; unpack it first", ErrForm, packings)
		}
	}
	head, err := f.head()
	if err != nil {
		return "", fmt.Errorf("unpack: %w", err)
	}
	if form.Format != "" && !isText(form.Format) {
		return form.Format, nil
	}
	switch {
	case f.isXLSX || isWorkbook(head):
		return detected(dataset.FormatXLSX, "a workbook", form.Format)
	case bytes.HasPrefix(head, []byte("PAR1")):
		return detected(dataset.FormatParquet, "a Parquet file", form.Format)
	case filekind.IsSQLite(head):
		return detected(dataset.FormatSQLite, "a SQLite database", form.Format)
	case bytes.HasPrefix(head, []byte("\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1")):
		return "", oldWorkbook(head)
	case form.Format != "":
		return form.Format, nil
	}
	text := bytes.ToLower(bytes.TrimSpace(textfile.Normalize(head[:min(len(head), 256)])))
	for _, mark := range []string{"<html", "<!doctype", "<?xml", "<table"} {
		if bytes.HasPrefix(text, []byte(mark)) {
			return "", fmt.Errorf("%w: it is HTML or other markup, despite its name; open it in a spreadsheet and save it as "+
				".xlsx or CSV", ErrForm)
		}
	}
	return textFormat(head, f.name), nil
}

func isText(kind dataset.Format) bool {
	return kind != dataset.FormatXLSX && kind != dataset.FormatParquet && kind != dataset.FormatSQLite
}

// detected returns the binary format of a file, or an error if a format of text is expected.
func detected(kind dataset.Format, description string, expected dataset.Format) (dataset.Format, error) {
	if expected != "" {
		return "", fmt.Errorf("%w: it is %s, not %s; -format %s reads it", ErrForm, description, strings.ToUpper(string(expected)), kind)
	}
	return kind, nil
}

const saveAsParquet = "write it as Parquet instead: kamaitachi export FILE.parquet, or with pandas: to_parquet"

// unsupported lists the formats that are recognized only to say what to do with them.
var unsupported = []struct {
	offset              int
	mark                string
	description, remedy string
}{
	{257, "ustar", "a tar archive", "unpack it first: tar xf FILE"},
	{0, "7z\xbc\xaf\x27\x1c", "a 7z archive", "unpack it first: 7z x FILE"},
	{30, "mimetypeapplication/vnd.oasis", "an OpenDocument file", "save it as .xlsx or CSV"},
	{0, "ARROW1", "Arrow", saveAsParquet},
	{0, "\xff\xff\xff\xff", "an Arrow stream", saveAsParquet},
}

// checkSupported returns an error if a file that begins with head has an unsupported format.
func checkSupported(head []byte) error {
	for _, u := range unsupported {
		if len(head) > u.offset && bytes.HasPrefix(head[u.offset:], []byte(u.mark)) {
			return fmt.Errorf("%w: it is %s; %s", ErrForm, u.description, u.remedy)
		}
	}
	return nil
}

// isWorkbook reports whether a zip archive that begins so is a workbook: its first file is one that
// only such have.
func isWorkbook(head []byte) bool {
	const nameAt = 30
	if !bytes.HasPrefix(head, []byte("PK\x03\x04")) || len(head) < nameAt {
		return false
	}
	for _, name := range []string{"[Content_Types].xml", "_rels/", "docProps/", "xl/"} {
		if bytes.HasPrefix(head[nameAt:], []byte(name)) {
			return true
		}
	}
	return false
}

// oldWorkbook returns the error about a file in the container of old Office programs, which is also
// that of encrypted new workbooks.
func oldWorkbook(head []byte) error {
	const encrypted = "E\x00n\x00c\x00r\x00y\x00p\x00t\x00e\x00d\x00P\x00a\x00c\x00k\x00a\x00g\x00e\x00"
	if bytes.Contains(head, []byte(encrypted)) {
		return fmt.Errorf("%w: it is an encrypted workbook; save it without a password", ErrForm)
	}
	return fmt.Errorf("%w: it is an old Excel workbook (.xls) or an encrypted one; save it as .xlsx or CSV", ErrForm)
}

// textFormat returns the format of a text.
func textFormat(head []byte, name string) dataset.Format {
	short := len(head) < headBytes/2
	head = textfile.Normalize(head)
	text := bytes.TrimLeft(head, " \t\n")
	extension := strings.ToLower(filepath.Ext(name))
	isJSON := extension == ".json" || extension == ".ndjson" || extension == ".jsonl"
	switch {
	case jsonrows.IsFacts(string(head[:min(len(head), 4096)])):
		return dataset.FormatFacts
	case len(text) > 1 && text[0] == '[' && (isJSON || strings.ContainsRune("[{\r\n", rune(text[1]))):
		return dataset.FormatJSON
	case len(text) > 1 && text[0] == '{' && extension != ".ndjson" && extension != ".jsonl":
		line, _, whole := bytes.Cut(text, []byte("\n"))
		if !whole && short || json.Valid(line) {
			return dataset.FormatNDJSON
		}
		return dataset.FormatJSON
	case isJSON:
		return dataset.FormatNDJSON
	}
	return dataset.FormatCSV
}
