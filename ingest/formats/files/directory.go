package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// DetectDirectory writes one mapping for the files of a directory. It examines the largest file,
// whose values show the most, and tries the mapping on all others. If they differ in their columns,
// the mapping accepts any indicators. It warns of the files that still do not fit.
func DetectDirectory(ctx context.Context, dir detect.Directory, words map[string]string) (*detect.Mapping, error) {
	paths := largestFirst(dir.Files)
	m, err := detectFile(ctx, paths[0], nil, words, &dir)
	if err != nil {
		return nil, err
	}
	misfits := misfitsOf(ctx, m, paths)
	if len(misfits) > 0 {
		dir.ColumnsVary = true
		lenient, err := detectFile(ctx, paths[0], nil, words, &dir)
		if err != nil {
			return nil, err
		}
		if left := misfitsOf(ctx, lenient, paths); len(left) < len(misfits) {
			m, misfits = lenient, left
		}
	}
	if len(misfits) > 0 {
		m.Warnings = append(m.Warnings, fmt.Sprintf("the mapping does not fit %d of the %d files, such as %v; edit the mapping, or "+
			"move those files out of the directory and detect a mapping for them", len(misfits), len(paths), misfits[0]))
	}
	return m, ctx.Err()
}

// largestFirst returns the paths by descending size. A file that cannot be examined comes last.
func largestFirst(paths []string) []string {
	sizes := map[string]int64{}
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			sizes[path] = info.Size()
		}
	}
	return slices.SortedStableFunc(slices.Values(paths), func(a, b string) int { return cmp.Compare(sizes[b], sizes[a]) })
}

// misfitsOf tries a mapping on the header and the first row of each file, and returns the errors.
// The mapping is of the first file. What it cannot read even there is not held against the others,
// because its questions or warnings already report that.
func misfitsOf(ctx context.Context, detected *detect.Mapping, paths []string) (misfits []error) {
	m, err := dataset.ParseMapping([]byte(detected.Provisional), "above")
	if err != nil {
		return nil
	}
	headerErr, rowErr := tryMapping(ctx, m, paths[0])
	if headerErr != nil {
		return nil
	}
	readsRows := rowErr == nil
	for _, path := range paths[1:] {
		if ctx.Err() != nil {
			break
		}
		headerErr, rowErr = tryMapping(ctx, m, path)
		if headerErr != nil {
			misfits = append(misfits, headerErr)
		} else if rowErr != nil && readsRows {
			misfits = append(misfits, rowErr)
		}
	}
	return misfits
}

// tryMapping reads the header and the first row of a file as an import into a new table does.
func tryMapping(ctx context.Context, m *dataset.Mapping, path string) (headerErr, rowErr error) {
	o := dataset.SourceOptions{Mapping: m, Create: true, Table: protocol.Table{MarketZone: m.MarketZone()}}
	m.Describe(&o.Table)
	f, err := Open(ctx, path, nil, o)
	if err != nil {
		return err, nil
	}
	defer f.Close()
	err = f.Next(new(dataset.Record))
	if bad, isBad := errors.AsType[*dataset.RowError](err); err == io.EOF || isBad && bad.Skip {
		return nil, nil
	}
	return nil, err
}
