// Package files opens a file in any of the forms that the import command reads: it unpacks it,
// finds out what it is by its content, and gives the reader of that form the words of the user.
// It links the libraries of all forms, so only the import command links it.
package files

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	_ "time/tzdata" // zones of -time-zone and of files, on systems without a zone database

	"github.com/klauspost/compress/flate"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/formats/jsonrows"
	"github.com/kamaitachi/kamaitachi/ingest/formats/parquetfile"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqlitedb"
	"github.com/kamaitachi/kamaitachi/ingest/formats/xlsx"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// Errors of Open.
var (
	// ErrForm: the file is of a form that is not read; the error says what makes one that is.
	ErrForm = errors.New("bad format")
	// ErrBomb: the file grows beyond reason when it is unpacked.
	ErrBomb = errors.New("the compression ratio is too high")
)

// File is an open file: the reports in it.
type File struct {
	dataset.Source
	file *file
}

// Unwrap returns the source without its file.
func (f *File) Unwrap() dataset.Source { return f.Source }

// Note names the sheet that is read, if the file is a workbook with several; otherwise it is "".
func (f *File) Note() string { return f.file.note }

// EndsInNumber reports whether a text that was read to its end stops at a digit or a decimal mark,
// without a line end.
func (f *File) EndsInNumber() bool { return strings.IndexByte("0123456789.", f.file.last) >= 0 }

// Close closes the file, and deletes what was unpacked.
func (f *File) Close() error { return f.file.close() }

// Open opens a file; the path dataset.Stdin reads stdin. It sets Name, Size and Names of o where
// they are not given: a mapping finds its file of names beside the file.
func Open(ctx context.Context, path string, stdin io.Reader, o dataset.SourceOptions) (*File, error) {
	if o.Name == "" {
		o.Name = path
	}
	f, err := open(path, stdin)
	if err != nil {
		return nil, named(o.Name, err)
	}
	if o.Names == nil {
		o.Names = beside(path, o.Mapping.Form().Encoding)
	}
	o.Waits, o.Path = f.at == nil, f.path
	if o.Live && f.isStream(stdin) {
		f.follow(ctx, o)
	}
	src, err := f.source(ctx, &o)
	if err != nil {
		return nil, errors.Join(f.withNote(err), f.close())
	}
	return &File{src, f}, nil
}

// withNote adds the sheet that is read to an error: a bad header often means the wrong sheet.
func (f *file) withNote(err error) error {
	if f.note == "" {
		return err
	}
	return fmt.Errorf("%w (%s)", err, f.note)
}

// named returns an error with the name of its file, once.
func named(name string, err error) error {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		err = e.Err
	}
	return fmt.Errorf("open %s: %w", name, err)
}

// source returns the reports of the file.
func (f *file) source(ctx context.Context, o *dataset.SourceOptions) (dataset.Source, error) {
	form := o.Mapping.Form()
	kind, err := f.find(&form)
	if err != nil {
		return nil, named(o.Name, err)
	}
	if kind == dataset.FormatNDJSON && !o.Mapping.Empty() && f.sample == 0 {
		kind = dataset.FormatJSON // A mapping needs the columns of all lines.
	}
	o.MarksAbsent = o.MarksAbsent && (kind == dataset.FormatNDJSON || kind == dataset.FormatJSON)
	switch kind {
	case dataset.FormatCSV, dataset.FormatNDJSON:
		if err := f.decode(form.Encoding); err != nil {
			return nil, fmt.Errorf("%s: %w", o.Name, err)
		}
		o.Size = f.size
		if kind == dataset.FormatCSV {
			return dataset.NewCSV(f, *o)
		}
		if o.Mapping.Empty() {
			return dataset.NewNDJSON(f, *o)
		}
		return dataset.NewLines(f, jsonrows.NewLines(), *o)
	case dataset.FormatSQLite:
		if form.Query == "" {
			return f.reference(ctx, o)
		}
	}
	table, err := f.table(ctx, kind, &form, o)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.Name, err)
	}
	o.Plain = kind == dataset.FormatJSON || kind == dataset.FormatFacts
	o.AssumeUTC, o.Sheet = assumesUTC(kind), kind == dataset.FormatXLSX
	return dataset.NewTable(table, *o)
}

// assumesUTC reports whether the times of a format usually have no zone.
func assumesUTC(kind dataset.Format) bool {
	return kind == dataset.FormatXLSX || kind == dataset.FormatParquet || kind == dataset.FormatSQLite
}

// reference reads a database of the reference.
func (f *file) reference(ctx context.Context, o *dataset.SourceOptions) (dataset.Source, error) {
	if !o.Mapping.Empty() {
		return nil, fmt.Errorf("%s: %w: specify what to read from the database: -query 'SELECT * FROM ...'", o.Name, ErrForm)
	}
	path, err := f.onDisk()
	if err != nil {
		return nil, named(o.Name, err)
	}
	src, err := sqlitedb.Open(ctx, path, *o)
	if err != nil {
		return nil, err
	}
	f.closers = append(f.closers, src.Close)
	return src, nil
}

// table returns the table of a form that is not read row by row from its text.
func (f *file) table(ctx context.Context, kind dataset.Format, form *dataset.Form, o *dataset.SourceOptions) (dataset.Table, error) {
	if kind == dataset.FormatSQLite {
		path, err := f.onDisk()
		if err != nil {
			return nil, err
		}
		t, err := sqlitedb.Query(ctx, path, form.Query)
		if err != nil {
			return nil, err
		}
		f.closers = append(f.closers, t.Close)
		return t, nil
	}
	at, size, err := f.random()
	if err != nil {
		return nil, err
	}
	switch kind {
	case dataset.FormatParquet:
		t, err := parquetfile.Open(at, size, o.Mapping)
		if err != nil {
			return nil, err
		}
		return t, describe(t, o)
	case dataset.FormatXLSX:
		return f.workbook(at, size, form)
	}
	encoding, err := encodingOf(form.Encoding)
	if err != nil {
		return nil, err
	}
	text := textfile.NewReader(io.NewSectionReader(at, 0, size), encoding)
	if kind == dataset.FormatFacts {
		return jsonrows.OpenFacts(text, size)
	}
	if form.Path == "" && jsonrows.IsKeyed(text, o.Mapping) {
		form.Path = jsonrows.RootPath
	}
	return jsonrows.Open(at, size, encoding, form.Path)
}

// describe passes on what an export says of its table.
func describe(t *parquetfile.Table, o *dataset.SourceOptions) error {
	about, err := t.About()
	o.Exported = about != nil || err != nil // a newer release may have written the description
	if o.OnAbout == nil {
		return nil
	}
	if err == nil {
		o.Expect(about)
		o.OnAbout(about)
	}
	return err
}

// MayDescribeTable reports whether a regular file has a format in which exports describe their
// table. It reads only the beginning of the file.
func MayDescribeTable(path string, m *dataset.Mapping) bool {
	f, err := open(path, nil)
	if err != nil {
		return false
	}
	kind, err := f.find(new(m.Form()))
	return errors.Join(err, f.close()) == nil && kind == dataset.FormatParquet
}

// IsEmpty reports whether a regular file has no content after unpacking, apart from white space, a
// byte order mark, and the quotes that pandas writes for a table without columns.
func IsEmpty(path string) bool {
	const maxSize = 1 << 10 // This leaves room for the headers of an archive.
	info, err := os.Stat(path)
	if path == dataset.Stdin || err != nil || !info.Mode().IsRegular() || info.Size() > maxSize {
		return false
	}
	f, err := open(path, nil)
	if err != nil {
		return false
	}
	var text []byte
	_, err = f.find(&dataset.Form{Format: dataset.FormatCSV})
	if err == nil {
		text, err = io.ReadAll(io.LimitReader(f.r, maxSize))
	}
	return errors.Join(err, f.close()) == nil && len(text) < maxSize && len(bytes.Trim(textfile.Normalize(text), " \t\n\"")) == 0
}

// workbook opens a sheet of a workbook.
func (f *file) workbook(at io.ReaderAt, size int64, form *dataset.Form) (dataset.Table, error) {
	z, err := zip.NewReader(at, size)
	if err != nil {
		return nil, fmt.Errorf("%w: it is not a workbook (.xlsx), or it is truncated: %w", ErrForm, err)
	}
	z.RegisterDecompressor(zip.Deflate, flate.NewReader)
	t, err := xlsx.Open(z, xlsx.Options{Sheet: form.Sheet, Skip: form.Skip.Lines, Merged: xlsx.Merged(form.Merged), Open: openPart})
	if err != nil {
		return nil, err
	}
	f.closers, f.note = append(f.closers, t.Close), t.Note()
	return t, nil
}

// beside returns the function that opens a file of names in the directory of path. encoding is the
// value of -encoding.
func beside(path, encoding string) func(string) (dataset.Input, error) {
	dir := "."
	if path != dataset.Stdin {
		dir = filepath.Dir(path)
	}
	return func(name string) (dataset.Input, error) {
		e, err := encodingOf(encoding)
		if err != nil {
			return nil, err
		}
		return openNames(filepath.Join(dir, name), e)
	}
}

func openNames(path string, e textfile.Encoding) (dataset.Input, error) {
	f, err := open(path, nil)
	if err != nil {
		return nil, err
	}
	_, err = f.find(&dataset.Form{Format: dataset.FormatCSV})
	if err == nil {
		err = f.decodeFrom(e)
	}
	if err != nil {
		return nil, errors.Join(err, f.close())
	}
	return f, nil
}
