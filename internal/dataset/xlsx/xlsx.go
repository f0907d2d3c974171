// Package xlsx reads a sheet of a workbook as a dataset.Table: row by row, with dates as dates and
// numbers as they are stored. It is a reader of its own because the library that there is shows
// neither the formats of cells, by which a number is a date, nor merged cells while it reads a
// sheet in rows, and takes ten times as long.
package xlsx

import (
	"archive/zip"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
)

// Errors of Open and Next.
var (
	ErrDamaged = errors.New("the workbook is damaged")
	ErrSheet   = errors.New("no such sheet")
	ErrMerged  = errors.New("cells are merged")
)

// Limits of a workbook.
const (
	maxSheets     = 10_000
	maxStyles     = 1 << 17
	maxStringText = 1 << 30  // bytes of all texts together
	maxMerged     = 1 << 20  // ranges
	maxColumns    = 16_384   // of Excel
	maxRowText    = 64 << 20 // bytes of a row: many cells may share one long text
)

// book is an open workbook.
type book struct {
	parts   map[string]*zip.File
	sheets  []sheet
	from04  bool // dates count from 1904
	styles  []style
	texts   texts
	unpack  func(*zip.File) (io.ReadCloser, error)
	related map[string]string // of the workbook: id or kind -> part
}

// sheet is a sheet as the workbook lists it.
type sheet struct{ name, part string }

// IsWorkbook reports whether an archive is a workbook.
func IsWorkbook(z *zip.Reader) bool {
	return slices.ContainsFunc(z.File, func(f *zip.File) bool { return f.Name == contentTypes }) &&
		slices.ContainsFunc(z.File, func(f *zip.File) bool { return strings.HasPrefix(f.Name, "xl/") })
}

const contentTypes = "[Content_Types].xml"

// Merged says what the cells of a merged range are that have no value of their own.
type Merged string

// The meanings of merged cells.
const (
	MergedUnsaid Merged = ""      // an error
	MergedFill   Merged = "fill"  // they have the value of the first
	MergedFirst  Merged = "first" // they are empty
)

// Options say what is read. The zero value reads the first sheet.
type Options struct {
	Sheet  string
	Skip   int // rows at the beginning
	Merged Merged
	// Open opens a part of the workbook; nil = (*zip.File).Open. It may bound what is unpacked.
	Open func(*zip.File) (io.ReadCloser, error)
}

// Open finds a sheet. The caller closes the table.
func Open(z *zip.Reader, o Options) (*Table, error) {
	b := &book{parts: map[string]*zip.File{}, unpack: o.Open}
	if b.unpack == nil {
		b.unpack = (*zip.File).Open
	}
	for _, f := range z.File {
		b.parts[strings.TrimPrefix(f.Name, "/")] = f
	}
	for _, read := range []func() error{b.readWorkbook, b.readStyles, b.readTexts} {
		if err := read(); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
		}
	}
	s, err := b.choose(o.Sheet)
	if err != nil {
		return nil, err
	}
	return b.open(s, &o)
}

// choose returns the sheet of a name, or the first one.
func (b *book) choose(name string) (*sheet, error) {
	var known []string
	for i := range b.sheets {
		if name == "" || b.sheets[i].name == name {
			return &b.sheets[i], nil
		}
		known = append(known, b.sheets[i].name)
	}
	if name == "" {
		return nil, fmt.Errorf("%w: it has no sheet", ErrDamaged)
	}
	return nil, fmt.Errorf("%w %q; the sheets are %s", ErrSheet, name, strings.Join(known, ", "))
}

// each calls do for each tag of a part. A part that is not there has none.
func (b *book) each(name string, do func(m *markup) error) error {
	f := b.parts[name]
	if f == nil {
		return nil
	}
	r, err := b.unpack(f)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	defer r.Close()
	m := newMarkup(r)
	for {
		err := m.next()
		if err == io.EOF {
			return nil
		}
		if err == nil {
			err = do(m)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
}

// readWorkbook reads the names of the sheets, and where they are.
func (b *book) readWorkbook() error {
	workbook := "xl/workbook.xml"
	err := b.each("_rels/.rels", func(m *markup) error {
		if m.is("Relationship") && strings.HasSuffix(string(m.attr("Type")), "/officeDocument") {
			workbook = resolve("", string(m.attr("Target")))
		}
		return nil
	})
	if err != nil {
		return err
	}
	if b.parts[workbook] == nil {
		return fmt.Errorf("it has no %s", workbook)
	}
	dir, file := path.Split(workbook)
	b.related = map[string]string{}
	err = b.each(dir+"_rels/"+file+".rels", func(m *markup) error {
		if m.is("Relationship") && len(b.related) < 2*maxSheets {
			part, kind := resolve(dir, string(m.attr("Target"))), string(m.attr("Type"))
			b.related[string(m.attr("Id"))] = part
			b.related[kind[strings.LastIndexByte(kind, '/')+1:]] = part
		}
		return nil
	})
	if err != nil {
		return err
	}
	return b.each(workbook, func(m *markup) error {
		switch {
		case m.is("workbookPr"):
			on := string(m.attr("date1904"))
			b.from04 = on == "1" || on == "true"
		case m.is("sheet"):
			if len(b.sheets) == maxSheets {
				return fmt.Errorf("it has more than %d sheets", maxSheets)
			}
			b.sheets = append(b.sheets, sheet{string(m.attr("name")), b.related[string(m.attr("id"))]})
		}
		return nil
	})
}

// resolve returns the part that a relationship of a directory names.
func resolve(dir, target string) string {
	if rest, ok := strings.CutPrefix(target, "/"); ok {
		return rest
	}
	return path.Join(dir, target)
}
