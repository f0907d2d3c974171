package cli

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// otherForms are endings of names of files that other programs would not read as what is exported.
var otherForms = []string{".bz2", ".db", ".kama", ".sql", ".sqlite", ".tsv", ".xls", ".xlsx", ".xz", ".zip", ".zst"}

// frameOutput is the destination of an export or a panel: a file, or standard output.
type frameOutput struct {
	path, format string
	stdout       io.Writer
}

// nextFrame returns the next frame, or io.EOF.
type nextFrame func(context.Context) (*dataframe.Frame, error)

func (f *frameOutput) flags(set *pflag.FlagSet) {
	set.StringVar(&f.format, "format", "", "file `format`: csv, ndjson, arrow or parquet (default: from the file name)")
	choices(set, "format", formatCSV, formatNDJSON, formatArrow, formatParquet)
}

// isOutput reports whether path means standard output.
func isOutput(path string) bool { return path == "" || path == dataset.Stdin }

// choose sets the destination, and checks the format, or takes that of the file's name.
func (f *frameOutput) choose(path string, stdout io.Writer) error {
	f.path, f.stdout = path, stdout
	if f.format == "" && slices.Contains(otherForms, extension(path)) {
		return usageError("%s: an export is CSV, NDJSON, Arrow or Parquet: use the extension .csv, .ndjson, .arrow or .parquet, or "+
			"specify -format", path)
	}
	f.format = cmp.Or(f.format, formatOfFile(path))
	switch f.format {
	case formatCSV, formatNDJSON, formatArrow:
	case formatParquet:
		if strings.HasSuffix(path, ".gz") {
			return usageError("%s: Parquet is compressed internally; omit .gz from the name", path)
		}
	default:
		return usageError("-format %q: want csv, ndjson, arrow or parquet", f.format)
	}
	if isOutput(path) {
		return checkTerminal(stdout, f.format)
	}
	return nil
}

// write writes all frames. If columns is nil, there must be a first frame, which gives them. A file
// gets its name only when it is complete.
func (f *frameOutput) write(ctx context.Context, columns *dataframe.Frame, next nextFrame) error {
	if isOutput(f.path) {
		return f.encode(ctx, f.stdout, false, columns, next)
	}
	part := f.path + ".part"
	file, err := os.Create(part)
	if err != nil {
		return err
	}
	if strings.HasSuffix(f.path, ".gz") {
		z := gzip.NewWriter(file)
		err = errors.Join(f.encode(ctx, z, true, columns, next), z.Close())
	} else {
		err = f.encode(ctx, file, extension(f.path) != ".arrows", columns, next)
	}
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(part, f.path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(part))
	}
	return nil
}

// encode writes all frames to w. file chooses the form of Arrow for files.
func (f *frameOutput) encode(ctx context.Context, w io.Writer, file bool, columns *dataframe.Frame, next nextFrame) error {
	b := bufio.NewWriterSize(termtext.Data(w), 1<<20)
	frame, end := next(ctx)
	if columns = cmp.Or(columns, frame); columns == nil {
		return end
	}
	out, err := newFrameWriter(b, f.format, file, columns)
	if err != nil {
		return err
	}
	for ; end == nil; frame, end = next(ctx) {
		if err := out.Write(frame); err != nil {
			return err
		}
	}
	if end != io.EOF { // the error of a lost connection may wrap it
		return end
	}
	return errors.Join(out.Close(), b.Flush())
}
