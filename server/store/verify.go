package store

import (
	"bytes"
	"fmt"
	"log/slog"

	"github.com/cockroachdb/pebble/v2"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// MaxProblems bounds the number of listed problems with records. All problems with files are
// listed.
const MaxProblems = 20

// Report is the result of Verify. If the store cannot be opened, it describes the records that
// could still be read; NodeID is empty if there were none.
type Report struct {
	ClusterID, NodeID string
	Applied           uint64
	Files             int // data files whose blocks were all checked
	Tables            int
	Subjects          int
	Series            int // pairs of table and subject with reports
	Reports           int
	Values            int    // numbers in reports, without missing ones
	RowHash           string // see Store.RowHash; covers the readable rows
	// one line each; begins with the path relative to the directory if it is about a file
	Problems     []string
	ProblemCount int      // including those that are not listed
	Notes        []string // files that do not belong to the store or are not in use

	Shard, Shards int // of a store that has only a share of the split tables; otherwise 0
}

// Verify opens the store in dir read-only and checks every block, key and value. It also checks
// that records fit each other: each row has a table and a subject, no row has more values than its
// table has indicators, and series and stamps match.
//
// If there are problems the error wraps ErrDamaged, and the report lists them. If the store cannot
// be opened every file is checked by itself. Other errors of Open are returned with an empty
// report. So is ErrFormat if a later release wrote a record, and no file is damaged. The store
// must not be in use. others are the names of other files that a node keeps in dir.
func Verify(dir string, others ...string) (Report, error) { return verify(dir, Options{}, others...) }

func verify(dir string, o Options, others ...string) (Report, error) {
	o.ReadOnly = true
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler) // the report has all problems
	}
	root, o, err := resolve(dir, o)
	if err != nil {
		return Report{}, err
	}
	v := verifier{root: root}
	if err := v.verify(dir, o, others); err != nil {
		return Report{}, err
	}
	if v.later != nil { // this program cannot judge the records, but the checksums of files still count
		if len(v.ofFiles) == 0 {
			return Report{}, fmt.Errorf("verify the store %s: %w", dir, v.later)
		}
		v.report.Problems, v.report.ProblemCount = v.ofFiles, len(v.ofFiles)
		v.report.Notes = append(v.report.Notes, v.later.Error())
	}
	if n := v.report.ProblemCount; n > 0 {
		return v.report, fmt.Errorf("verify the store %s: %w: %d problems, the first: %s",
			dir, ErrDamaged, n, v.report.Problems[0])
	}
	return v.report, nil
}

// verify checks everything. Its error means that it could not look.
func (v *verifier) verify(dir string, o Options, others []string) error {
	s, failed := Open(dir, o)
	if failed != nil {
		if !surveyable(failed) {
			return failed
		}
		var err error
		if s, err = v.salvage(v.root, o); err != nil {
			return err
		}
	}
	if s != nil {
		if failed == nil && s.found.broken != nil {
			v.file(syncedName, fmt.Errorf("%w; the other slot is used, and the next start of the node repairs it", s.found.broken))
		}
		v.read(s, failed == nil)
	}
	if failed != nil && v.report.ProblemCount == 0 {
		v.problem("%w", failed)
	}
	return v.notes(o.FS, others)
}

// read checks the records of an open store, and closes it. opens is false if it was salvaged.
func (v *verifier) read(s *Store, opens bool) {
	v.enterDir(s.dir)
	v.store, v.tables, v.subjects, v.hash = s, map[uint32]int{}, map[string]struct{}{}, newRowHash()
	v.report = Report{ClusterID: s.ClusterID(), NodeID: s.NodeID(), Applied: s.Applied(),
		Problems: v.report.Problems, ProblemCount: v.report.ProblemCount}
	if v.share = newShareCheck(s); v.share.Split() {
		v.report.Shard, v.report.Shards = v.share.Shard, v.share.Shards
	}
	v.marks(s)
	v.tails(s, opens)
	v.files()
	v.unknownRecords()
	v.changeTimes()
	v.catalog()
	v.listSubjects()
	v.series()
	v.report.RowHash = v.hash.String()
	if err := s.closeFiles(); err != nil {
		v.problem("%w", err)
	}
}

// verifier is the state of a verification.
type verifier struct {
	root string // the verified directory
	// path of the database relative to root, with a trailing separator; "": root itself
	below    string
	named    map[string]bool // files with a recorded problem
	records  int             // number of problems with records
	ofFiles  []string        // the problems with files
	later    error           // about the first record of a later release; nil: none
	holes    bool            // some records cannot be read
	partial  bool            // the open database lacks damaged logs
	store    *Store
	report   Report
	tables   map[uint32]int      // number of indicators by table
	subjects map[string]struct{} // by key
	hash     *rowHash
	share    shareCheck

	// The series that is being checked.
	table   uint32
	subject []byte
	stamp   *pebble.Iterator // at the first stamp that was not checked yet
}

// each is Store.each, but records an error as a problem.
func (v *verifier) each(lower, upper []byte, fn func(key, value []byte)) {
	err := v.store.each(lower, upper, func(key, value []byte) error {
		fn(key, value)
		return nil
	})
	if err != nil {
		v.problem("%w", err)
	}
}

// files checks all blocks of all data files, including those with only replaced records.
func (v *verifier) files() {
	names, err := v.store.dataFiles()
	if err != nil {
		v.problem("list the data files: %w", err)
		return
	}
	for _, name := range names {
		v.dataFile(v.store, name)
	}
}

// unknownRecords looks for records of unknown kinds, and checks the meta records that Open does not
// read.
func (v *verifier) unknownRecords() {
	if err := v.store.checkKeys(); err != nil {
		v.problem("%w", err)
	}
	v.each([]byte{prefixMeta}, []byte{prefixMeta + 1}, func(key, value []byte) {
		if bytes.HasPrefix(key, prefixRepeat) {
			if _, _, err := parseRepeat(key, value); err != nil {
				v.problem("%w", err)
			}
		} else if !v.numbers(key, value) && !v.imports(key, value) {
			v.shareRecord(key, value)
		}
	})
}

// imports checks a record of an import or a feed, and reports whether it is one.
func (v *verifier) imports(key, value []byte) bool {
	var err error
	switch {
	case bytes.HasPrefix(key, prefixFeed):
		_, err = decodeFeed(key, value)
	case bytes.HasPrefix(key, prefixImport):
		_, err = decodeImport(key, value)
	case bytes.Equal(key, keyImportTables):
		_, err = decodeImportTables(value)
	case bytes.HasPrefix(key, prefixUndo):
		err = checkUndo(key, value)
	case bytes.HasPrefix(key, prefixCreated):
		if _, _, _, ok := createdKey(key); !ok {
			err = damagedKey(key, "malformed key of an item created by an import")
		} else {
			_, err = decodeCreated(key, value)
		}
	default:
		return false
	}
	if err != nil {
		v.problem("%w", err)
	}
	return true
}

func (v *verifier) catalog() {
	v.each([]byte{prefixTable}, []byte{prefixTable + 1}, func(key, value []byte) {
		number, ok := parseTableKey(key)
		if !ok || number == 0 {
			v.problem("malformed table key: %s", describeKey(key))
			return
		}
		v.report.Tables++
		t, err := decodeTable(number, value)
		if err != nil {
			v.problem("%w", damagedKey(key, "%w", err))
		}
		v.tables[number] = len(t.Indicators)
		v.report.Notes = append(v.report.Notes, laterFormulas(&t)...)
		if v.share.Split() && t.Placement == protocol.PlacementSplit {
			v.share.split[number] = true
		}
	})
}

func (v *verifier) listSubjects() {
	var a subjectInterner
	v.each([]byte{prefixSubject}, []byte{prefixSubject + 1}, func(key, value []byte) {
		v.report.Subjects++
		v.subjects[string(key[1:])] = struct{}{}
		if !validName(key[1:]) {
			v.problem("malformed subject key: %s", describeKey(key))
		}
		if _, _, err := decodeSubject(string(key[1:]), value, &a); err != nil {
			v.problem("%w", damagedKey(key, "%w", err))
		}
	})
}

// series checks all rows, and the stamps in parallel.
func (v *verifier) series() {
	it, err := v.store.db.NewIter(&pebble.IterOptions{LowerBound: []byte{prefixStamp}, UpperBound: []byte{prefixStamp + 1}})
	if err != nil {
		v.problem("%w", readError("read the stamps", err))
		return
	}
	defer it.Close()
	it.First()
	v.stamp = it
	var values []float64
	v.each([]byte{prefixRow}, []byte{prefixRow + 1}, func(key, value []byte) {
		v.report.Reports++
		v.hash.add(key, value)
		k, ok := parseRowKey(key)
		if !ok {
			v.problem("malformed row key: %s", describeKey(key))
			return
		}
		v.enter(&k, key)
		v.reportType(&k, key)
		_, values, err = decodeRow(value, values[:0])
		if err != nil {
			v.problem("%w", damagedKey(key, "%w", err))
			return
		}
		v.count(key, values)
	})
	v.skipStamps(nil)
	if err := it.Error(); err != nil {
		v.problem("%w", readError("read the stamps", err))
	}
}

// enter checks the table, the subject and the stamp of a series at its first row.
func (v *verifier) enter(k *rowKey, key []byte) {
	if v.report.Series > 0 && v.table == k.table && bytes.Equal(v.subject, k.subject) {
		return
	}
	v.report.Series++
	v.table, v.subject = k.table, append(v.subject[:0], k.subject...)
	if _, ok := v.tables[k.table]; !ok {
		v.mismatch("table %d does not exist: %s", k.table, describeKey(key))
	}
	if _, ok := v.subjects[string(k.subject)]; !ok {
		v.mismatch("subject %q does not exist: %s", k.subject, describeKey(key))
	}
	v.owner(k, key)
	want := appendStampKey(nil, k.table, string(k.subject))
	v.skipStamps(want)
	if !v.stamp.Valid() || !bytes.Equal(v.stamp.Key(), want) {
		v.mismatch("%s is missing, but rows exist", describeKey(want))
		return
	}
	if value, err := v.stamp.ValueAndErr(); err != nil {
		v.problem("%w", readError("read "+describeKey(want), err))
	} else if _, err := decodeStamp(value); err != nil {
		v.problem("%w", damagedKey(want, "%w", err))
	}
	v.stamp.Next()
}

// skipStamps records the stamps before key as having no rows; nil: all remaining ones.
func (v *verifier) skipStamps(key []byte) {
	for v.stamp.Valid() && (key == nil || bytes.Compare(v.stamp.Key(), key) < 0) {
		v.mismatch("there are no rows for the %s", describeKey(v.stamp.Key()))
		v.stamp.Next()
	}
}

func (v *verifier) count(key []byte, values []float64) {
	if indicators, ok := v.tables[v.table]; ok && len(values) > indicators {
		v.problem("%d values for %d indicators: %s", len(values), indicators, describeKey(key))
	}
	for _, x := range values {
		if !protocol.IsMissing(x) {
			v.report.Values++
		}
	}
}
