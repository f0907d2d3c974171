package job

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// newTable is what all files of a job say of the table that the job creates.
type newTable struct {
	survey    importer.Survey
	isExport  bool           // A file describes its table.
	described protocol.Table // It has each setting from the first export that describes it.
}

// surveyFiles reads ahead in the files of a job that creates its table. A file that cannot be read
// is an error only if the other files leave a setting open, since the table would keep a wrong
// guess. Otherwise it fails in its turn, after the files before it are imported. A stream that the
// import does not copy is skipped, because it may never end.
func (j *Job) surveyFiles(ctx context.Context, stdin io.Reader) error {
	if len(j.paths) < 2 || !j.o.Create {
		return nil
	}
	table, err := destination.TableOf(ctx, j.target, j.o.Table, true)
	if err != nil || table.Number != 0 {
		return err
	}
	o := dataset.SourceOptions{Create: true}
	if o.Mapping, err = j.reading(); err != nil {
		return err
	}
	if o.Mapping != nil {
		o.Mapping.Describe(&table)
	}
	if err := j.o.Layout.With(o.Mapping).Apply(&table); err != nil {
		return err
	}
	about, err := j.o.About(table.Name)
	if err != nil {
		return err
	}
	n := &newTable{}
	if adjusted := o.Mapping.Adjusted(); adjusted != nil && table.Splits == "" {
		n.survey.Wanted = adjusted.Splits
	}
	if about == nil {
		o.OnAbout = func(t *protocol.Table) {
			n.described, n.isExport = importer.Planned(n.described, byname.Renamed(t, table.Name)), true
		}
	}
	var unreadable error
	for _, path := range j.paths {
		o.Table = importer.Planned(table, cmp.Or(about, &n.described))
		isStream := !readableTwice(path)
		if isStream && !j.readsTwice(o.Mapping) {
			continue
		}
		if n.survey.Complete(&o.Table) && (about != nil || !isStream && !files.MayDescribeTable(path, o.Mapping)) {
			continue
		}
		input, err := j.rereadable(ctx, path, stdin)
		if err != nil {
			return err
		}
		unreadable = cmp.Or(unreadable, j.surveyFile(ctx, n, path, input, o))
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	if unreadable != nil && !n.survey.Decides(new(importer.Planned(o.Table, &n.described))) {
		return fmt.Errorf("%w\nnothing was written, because the new table %s needs this file for its settings", unreadable, table.Name)
	}
	j.created = n
	return nil
}

func (j *Job) surveyFile(ctx context.Context, n *newTable, path string, stdin io.Reader, o dataset.SourceOptions) error {
	src, err := j.sources.open(ctx, stdin, j.report, path, o)
	if err != nil {
		return err
	}
	return errors.Join(n.survey.Read(ctx, src, new(importer.Planned(o.Table, &n.described))), src.Close())
}

// rereadable returns the standard input with which a path can be opened any number of times. It
// copies a stream on the first call; closeSpool deletes the copy.
func (j *Job) rereadable(ctx context.Context, path string, stdin io.Reader) (io.Reader, error) {
	if readableTwice(path) {
		return stdin, nil
	}
	if j.spools[path] == nil {
		spool, err := files.NewSpool(ctx, path, stdin)
		if err != nil {
			return nil, err
		}
		j.spools[path] = spool
	}
	return j.spools[path], nil
}

// closeSpool deletes the copy of a stream, if there is one.
func (j *Job) closeSpool(path string) error {
	spool := j.spools[path]
	if spool == nil {
		return nil
	}
	delete(j.spools, path)
	return spool.Close()
}
