// Package job is the pipeline of kamaitachi import. It opens files and databases, checks them
// against the limits of a destination, writes them as imports that can be undone, and adds the
// definitions that come with them. It prints nothing: a Reporter receives its results.
package job

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/destination"
	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
	"github.com/kamaitachi/kamaitachi/ingest/importer"
	"github.com/kamaitachi/kamaitachi/ingest/library"
	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
	"github.com/kamaitachi/kamaitachi/internal/data/tablejson"
	"github.com/kamaitachi/kamaitachi/internal/query/byname"
	"github.com/kamaitachi/kamaitachi/internal/query/shipped"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/term/progress"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Options configure a Job. They are the flags of kamaitachi import, which its errors name.
type Options struct {
	Table   string            // by name or number
	Map     string            // a built-in mapping or a file; "" = none
	Words   map[string]string // how a file is read: keys of the section [file] of a mapping
	Keys    string            // a file that translates the codes of the rows into subjects; "" = none
	Create  bool              // the table and the indicators that are unknown
	Catalog string            // a file that describes what is created; "" = none
	Layout  Layout

	// ReuseKeys lists the former keys of stored subjects that new companies have taken.
	ReuseKeys []string

	// Downloaded is the day up to which the vendor has adjusted the files of an adjusted source.
	Downloaded protocol.Instant

	RowsTable   string // with a legacy database: the table that /data/v1 uses for the number 1, or none; "" = one of its own
	KeepKinds   bool   // with a legacy database: its values are not year to date, even if they look so
	Destination string // the flag -addr or -db with its quoted value, for the commands in messages

	DryRun    bool
	Replace   bool // stored reports lose the values that the file lacks
	Mirror    bool // the table also loses the reports that the file lacks
	Yes       bool // confirms what looks like a loss, such as a mirror that removes more than half of the table
	NoUndo    bool // values may be overwritten although the undo's limit is exceeded
	Partial   bool // rows are written without a check of the whole file
	Check     bool // a pipe is copied, so that it can be checked first
	MaxErrors int  // bad rows that may be skipped; -1 = any number

	Members    bool // the rows are memberships in topics or tags
	MemberDays dataset.MemberDays
}

// Validate returns why the options contradict each other, or the arguments of the import.
func (o *Options) Validate(paths []string) error {
	switch {
	case len(paths) == 0:
		return command.UsageError("specify a file; - is standard input")
	case o.Check && o.Partial:
		return command.UsageError("-check and -partial exclude each other")
	case o.Mirror && len(paths) > 1:
		return command.UsageError("-mirror takes one file, since each would remove the reports of the others; concatenate them")
	case o.Keys == dataset.Stdin:
		return command.UsageError("-keys needs a file, not standard input")
	case o.Members && o.hasLegacyFlag():
		return command.UsageError("-members excludes -rows-table and -keep-kinds")
	case o.Mirror && o.Partial:
		return command.UsageError("-mirror and -partial exclude each other")
	}
	return o.validateMembers()
}

// Messages receives single lines about a file.
type Messages interface {
	Infof(path, format string, args ...any)
	Warnf(path, format string, args ...any)
}

// Reporter receives the progress and the results of a Job.
type Reporter interface {
	Messages
	// Meter returns the progress meter of one pass over a file.
	Meter(label string) *progress.Meter
	// Reject receives a bad row, and EndRejects follows the last bad row of a pass.
	Reject(*dataset.RowError)
	EndRejects(path string)
	// Summary receives the outcome of a file, also if it has failed.
	Summary(path string, t *protocol.Table, sum *importer.Summary, err error)
	// Mirrored follows the Summary of a successful mirror.
	Mirrored(path string, sum *importer.MirrorSummary)
}

// Job imports files into one destination, one after another. They are one import, with one ID and
// one undo.
type Job struct {
	o       Options
	sources *Sources
	target  destination.Target
	report  Reporter

	paths     []string
	done      int // The number of paths that are imported.
	spools    map[string]*files.Spool
	created   *newTable // It is nil unless the job creates a table from several files.
	offering  bool      // See fileDefinitions.
	identity  *importIdentity
	undoLimit undoLimit

	restricted *bool // It is nil until isRestricted has asked.

	limits    *importer.Limits // shared by the files of a dry run
	latest    importer.Latest
	subjects  importer.Keys
	wouldLose shipped.Definitions

	table   string // the name of Options.Table
	written check.Written
	types   writtenTypes
	// hasOwnSettings says that a file has described the table, which is to be an exact copy.
	hasOwnSettings bool

	keys *subjectKeys    // of Options.Keys, from the first file on
	said map[string]bool // topics of the messages that are given once for all files
}

// New returns a job for some files, databases or streams. The caller closes the target.
func New(o Options, paths []string, sources *Sources, target destination.Target, report Reporter) *Job {
	return &Job{o: o, paths: paths, sources: sources, target: target, report: report, said: map[string]bool{},
		spools: map[string]*files.Spool{}, undoLimit: undoLimit{own: protocol.MaxUndoBytes, total: protocol.MaxTotalUndoBytes}}
}

// WouldLose returns the sample definitions that would give way to the files of a dry run.
func (j *Job) WouldLose() shipped.Definitions { return j.wouldLose }

// reserveHeap allocates memory that nobody touches, so that it is not resident. The collector
// counts it, and lets the heap grow by as much more before it scans all rows again. It is allocated
// once for the process, since the runtime would have to clear memory that it reuses.
var reserveHeap = sync.OnceValue(func() []byte { return make([]byte, 96<<20) })

// commandName begins the messages that concern no single file.
const commandName = "kamaitachi import"

// CheckClaims makes the settings for splits that the imported reports show. It then warns if they
// contradict the catalog, or if Options.Keys lacks their subjects. Call it after the last file,
// since files may complete each other.
func (j *Job) CheckClaims(ctx context.Context) {
	if text := j.keys.warning(j.o.Keys); text != "" {
		j.report.Warnf(commandName, "%s", text)
	}
	j.settleSplits(ctx)
	for _, text := range library.AfterWrite(ctx, j.target.Source(), j.table, &j.written) {
		j.report.Warnf(commandName, "%s", text)
	}
}

// Load imports the files until one fails, and then reports how to undo what was written. A source
// that can be read twice is checked in full before its first row is written.
func (j *Job) Load(ctx context.Context, stdin io.Reader) error {
	reserveHeap()
	j.paths = withoutEmptyFiles(j.paths, j.report)
	j.identity, j.subjects.Reused = newImportIdentity(j.paths, j.o.ReuseKeys), j.o.ReuseKeys
	err := j.surveyFiles(ctx, stdin)
	for err == nil && j.done < len(j.paths) {
		path := j.paths[j.done]
		err = errors.Join(j.loadFile(ctx, path, stdin), j.closeSpool(path))
		if err == nil {
			j.done++
			j.identity.current = nil
		}
	}
	for path := range j.spools {
		err = errors.Join(err, j.closeSpool(path))
	}
	if j.followsWrites() {
		err = errors.Join(err, j.describePeriods(ctx))
	}
	j.reportUndo(ctx, err != nil)
	if errors.Is(err, dataset.ErrNoColumn) && len(j.paths) > 1 && !j.o.Members && !dataset.IsBuiltInMapping(j.o.Map) {
		err = fmt.Errorf("%w\nif only some files have the column of an indicator, add the line * = * under [indicators]", err)
	}
	if err != nil && j.followsWrites() && j.done < len(j.paths) {
		return fmt.Errorf("%w\nthe import ended at %s, after %d of %d files; those stay imported", err, j.paths[j.done], j.done, len(j.paths))
	}
	return err
}

// followsWrites reports whether files before the current file are imported.
func (j *Job) followsWrites() bool { return j.done > 0 && !j.o.DryRun }

// continues reports whether further files follow the current file.
func (j *Job) continues() bool { return j.done+1 < len(j.paths) }

func (j *Job) loadFile(ctx context.Context, path string, stdin io.Reader) error {
	f := &file{Job: j, path: path, stdin: stdin}
	f.definitions.offering, f.definitions.continues = j.offering, j.continues()
	defer func() {
		j.offering, j.hasOwnSettings = f.definitions.offering, j.hasOwnSettings || f.definitions.described != nil
	}()
	if j.o.Members {
		return membersFile{f}.load(ctx)
	}
	return f.load(ctx)
}

// rekeying returns the edit that applies Options.Keys; nil = there is none.
func (j *Job) rekeying(ctx context.Context, m *dataset.Mapping) (edit func([]string, *protocol.Report), err error) {
	if j.o.Keys != "" && j.keys == nil {
		j.keys, err = readKeys(ctx, j.o.Keys, m)
	}
	if j.keys == nil {
		return nil, err
	}
	return j.keys.rekey, nil
}

// About returns what the file of Catalog says of the table, which has a name of its own in the
// destination. It returns nil if there is no such file.
func (o *Options) About(table string) (*protocol.Table, error) {
	if o.Catalog == "" {
		return nil, nil
	}
	if !o.Create {
		return nil, command.UsageError("-catalog describes what -create creates; give both")
	}
	text, err := os.ReadFile(o.Catalog)
	if err != nil {
		return nil, err
	}
	text, err = textfile.Decode(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.Catalog, err)
	}
	t, err := tablejson.ReadDescription(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", o.Catalog, err)
	}
	return byname.Renamed(t, table), nil
}
