package cli

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// maxRejectsShown is the number of bad rows that are printed for each file. The others are counted
// by reason.
const maxRejectsShown = 20

// rejects reports bad rows: the first ones on standard error, and all of them in a file if one is
// given.
type rejects struct {
	out     io.Writer
	file    *os.File
	all     *bufio.Writer  // of file
	rows    int            // bad rows of the current file
	reasons map[string]int // number of rows by column and reason
}

// openRejects creates the file for all bad rows; "" = none.
func openRejects(out io.Writer, name string) (*rejects, error) {
	r := &rejects{out: out, reasons: map[string]int{}}
	if name == "" {
		return r, nil
	}
	var err error
	if r.file, err = os.Create(name); err != nil {
		return nil, fmt.Errorf("-errors: %w", err)
	}
	r.all = bufio.NewWriter(r.file)
	return r, nil
}

// Reject reports one bad row.
func (r *rejects) Reject(e *dataset.RowError) {
	if r.rows++; r.rows <= maxRejectsShown {
		fmt.Fprintln(r.out, e)
	}
	reason := root(e.Reason).Error()
	if e.Column != "" {
		reason = "column " + e.Column + ": " + reason
	}
	r.reasons[reason]++
	if r.all != nil {
		fmt.Fprintln(r.all, termtext.Escape(e.Error()))
	}
}

// root returns the innermost error, which is equal for all rows with the same fault.
func root(err error) error {
	for next := errors.Unwrap(err); next != nil; next = errors.Unwrap(err) {
		err = next
	}
	return err
}

// EndRejects prints the counts of a file if it has more bad rows than were printed, and resets
// them.
func (r *rejects) EndRejects(path string) {
	if r.rows > maxRejectsShown {
		fmt.Fprintf(r.out, "%s: %d rows rejected in total; the first %d are shown:\n", path, r.rows, maxRejectsShown)
		most := func(a, b string) int { return cmp.Or(r.reasons[b]-r.reasons[a], cmp.Compare(a, b)) }
		for _, reason := range slices.SortedFunc(maps.Keys(r.reasons), most) {
			fmt.Fprintf(r.out, "%8d  %s\n", r.reasons[reason], reason)
		}
	}
	r.rows = 0
	clear(r.reasons)
}

// close flushes and closes the file.
func (r *rejects) close() error {
	if r.file == nil {
		return nil
	}
	return errors.Join(r.all.Flush(), r.file.Close())
}
