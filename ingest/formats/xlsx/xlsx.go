// Package xlsx reads one sheet of a workbook as a dataset.Table of typed cells, row by row. Its
// memory use depends on the shared strings and the longest row, not on the number of rows.
//
// It is built on archive/zip and encoding/xml instead of github.com/xuri/excelize, because an
// import must run in bounded memory and must not accept damaged input. The row iterator of
// excelize 2.11.1 returns only strings: a date looks like a number, an error cell like text, and an
// uncomputed formula like an empty cell. It also discards errors, so that a truncated sheet or a
// missing shared string reads as less data. Its methods for types, styles, formulas and merged
// ranges load the whole sheet into memory. The tests use excelize as the second implementation.
package xlsx

import (
	"archive/zip"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/url"
	"path"
	"slices"
	"strings"
)

// Errors of Open and Next.
var (
	ErrDamaged = errors.New("the workbook is damaged")
	ErrBinary  = errors.New("it is a binary workbook (.xlsb); save it as .xlsx or CSV")
	ErrSheet   = errors.New("no such sheet")
	ErrMerged  = errors.New("cells are merged")
)

// Limits of a workbook.
const (
	maxSheets     = 10_000
	maxStyles     = 1 << 17
	maxStringText = 1 << 30  // bytes of all shared strings
	maxMerged     = 1 << 20  // ranges
	maxColumns    = 16_384   // of Excel
	maxRowText    = 64 << 20 // bytes of a row: many cells may share one long string
)

// book is an open workbook.
type book struct {
	parts                   map[string]*zip.File // by partKey
	unpack                  func(*zip.File) (io.ReadCloser, error)
	stylesPart, stringsPart string
	sheets                  []sheet
	date1904                bool // day numbers count from 1904
	recalculate             bool // the writer asks for all formulas to be calculated on opening
	styles                  []style
	strings                 sharedStrings
}

// relationship is a link from one part to another.
type relationship struct {
	id, part string
	kind     string // the last element of its type, such as "worksheet"
}

// IsWorkbook reports whether an archive is a workbook.
func IsWorkbook(z *zip.Reader) bool {
	return slices.ContainsFunc(z.File, func(f *zip.File) bool { return partKey(f.Name) == "[content_types].xml" }) &&
		slices.ContainsFunc(z.File, func(f *zip.File) bool { return strings.HasPrefix(partKey(f.Name), "xl/") })
}

// Merged specifies the value of the cells of a merged range after the first. A text that is alone
// in its row needs no such choice, and is left out if it spans columns of a table above it.
type Merged string

// The treatments of merged cells.
const (
	MergedUnsaid Merged = ""      // an error
	MergedFill   Merged = "fill"  // they have the value of the first
	MergedFirst  Merged = "first" // they are empty
)

// Options select what is read. The zero value reads the first visible sheet.
type Options struct {
	Sheet  string
	Skip   int // leading rows
	Merged Merged
	// Open opens a part of the workbook; nil = (*zip.File).Open. It may limit the unpacked size.
	Open func(*zip.File) (io.ReadCloser, error)
}

// Open opens a sheet. The caller closes the table.
func Open(z *zip.Reader, o Options) (*Table, error) {
	b := &book{parts: map[string]*zip.File{}, unpack: o.Open}
	if b.unpack == nil {
		b.unpack = (*zip.File).Open
	}
	for _, f := range z.File {
		b.parts[partKey(f.Name)] = f
	}
	if b.part("xl/workbook.bin") != nil {
		return nil, ErrBinary
	}
	for _, read := range []func() error{b.readWorkbook, b.readStyles, b.readStrings} {
		if err := read(); err != nil {
			return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
		}
	}
	s, err := b.choose(o.Sheet)
	if err != nil {
		return nil, err
	}
	t, err := b.open(s, o)
	if err != nil {
		return nil, fmt.Errorf("%w: sheet %q: %w", ErrDamaged, s.name, err)
	}
	return t, nil
}

// partKey normalises the name of a part. Names are case-insensitive URI paths, and some Windows
// programs write them with backslashes.
func partKey(name string) string {
	if decoded, err := url.PathUnescape(name); err == nil {
		name = decoded
	}
	return strings.ToLower(strings.TrimPrefix(strings.ReplaceAll(name, `\`, "/"), "/"))
}

// part returns the part with a name, or nil.
func (b *book) part(name string) *zip.File { return b.parts[partKey(name)] }

// parse calls read with the root element of a part, if the part exists.
func (b *book) parse(name string, read func(p *parser, root element)) error {
	f := b.part(name)
	if f == nil {
		return nil
	}
	r, err := b.unpack(f)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	defer r.Close()
	p, root := newParser(r)
	read(p, root)
	if p.err == nil {
		_, p.err = io.Copy(io.Discard, p.input.Reader) // the checksum is verified at the end
	}
	if p.err != nil {
		return fmt.Errorf("%s: %w", name, p.err)
	}
	return nil
}

// relationships returns the links of a part; "" is the package itself.
func (b *book) relationships(source string) (links []relationship, err error) {
	dir, file := path.Split(source)
	err = b.parse(dir+"_rels/"+file+".rels", func(p *parser, root element) {
		for e := range p.named(root, "Relationship") {
			target := strings.ReplaceAll(e.attr("Target"), `\`, "/")
			if !path.IsAbs(target) {
				target = path.Join(dir, target)
			}
			links = append(links, relationship{e.attr("Id"), strings.TrimPrefix(target, "/"), path.Base(e.attr("Type"))})
			if len(links) > 2*maxSheets {
				p.fail(fmt.Errorf("it has more than %d relationships", 2*maxSheets))
			}
		}
	})
	return links, err
}

// partOfKind returns the target of the first link of a kind, or "".
func partOfKind(links []relationship, kind string) string {
	for _, link := range links {
		if link.kind == kind {
			return link.part
		}
	}
	return ""
}

// readWorkbook reads the settings of the workbook, and locates its other parts.
func (b *book) readWorkbook() error {
	links, err := b.relationships("")
	if err != nil {
		return err
	}
	workbook := cmp.Or(partOfKind(links, "officeDocument"), "xl/workbook.xml")
	if b.part(workbook) == nil {
		return fmt.Errorf("it has no part %q", workbook)
	}
	if links, err = b.relationships(workbook); err != nil {
		return err
	}
	b.stylesPart = cmp.Or(partOfKind(links, "styles"), "xl/styles.xml")
	b.stringsPart = cmp.Or(partOfKind(links, "sharedStrings"), "xl/sharedStrings.xml")
	return b.parse(workbook, func(p *parser, root element) {
		for e := range p.children(root) {
			switch e.name {
			case "workbookPr": // extensions have an element of this name too, without the attribute
				b.date1904 = b.date1904 || e.flag("date1904")
			case "calcPr":
				b.recalculate = e.flag("fullCalcOnLoad")
			case "sheets":
				b.readSheets(p, e, links)
			}
		}
	})
}
