package store

import (
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// history is the sequence of commits in the logs, according to the notes in their records.
type history struct {
	// known is true if there are records and all of them have notes. They cover the commits after
	// begins up to ends.
	known        bool
	begins, ends uint64
	// promised is the newest commit that any record, also one behind damage, names as durable.
	promised uint64
	// path is the last log, and at the first byte of it that cannot be read; -1: none.
	path string
	at   int64
	// odd are places from which on a log cannot be read although it continues.
	odd []place
	// unclosed describes a log that has no proper end although newer logs follow; "": there is
	// none.
	unclosed string
	torn     place // the position of that missing end
}

// place is a position in a file.
type place struct {
	path string
	at   int64
}

// logFile is a log with its number.
type logFile struct {
	name   string
	number uint64
}

// logsFrom returns the logs from a number on, sorted.
func logsFrom(fsys vfs.FS, dir string, first uint64) ([]logFile, error) {
	names, err := fsys.List(dir)
	if err != nil {
		return nil, err
	}
	var logs []logFile
	for _, name := range names {
		if number, ok := logNumber(name); ok && number >= first {
			logs = append(logs, logFile{name: name, number: number})
		}
	}
	slices.SortFunc(logs, func(a, b logFile) int {
		if a.number < b.number {
			return -1
		}
		return 1
	})
	return logs, nil
}

// scanLogs reads the logs from number first on. It returns an error for damage before a byte that a
// later chunk names as synced; Pebble looks only at chunks in later blocks. It also returns an
// error for a record that does not follow its predecessor.
func scanLogs(fsys vfs.FS, dir string, first uint64) (history, error) {
	logs, err := logsFrom(fsys, dir, first)
	h := history{at: -1}
	if err != nil {
		return h, err
	}
	records := 0
	for i, l := range logs {
		closed, err := h.scan(fsys, fsys.PathJoin(dir, l.name), l.number, &records)
		if err != nil {
			return h, err
		}
		if !closed && i < len(logs)-1 && h.unclosed == "" {
			h.torn = place{h.path, h.at}
			h.unclosed = fmt.Sprintf("file %s, which is not the last log file, is unreadable from byte %d", h.path, h.at)
		}
	}
	return h, nil
}

// scan reads one log and reports whether it has a proper end. records counts the records before
// damage in all logs so far.
func (h *history) scan(fsys vfs.FS, path string, number uint64, records *int) (closed bool, err error) {
	var gap error
	// the next record is the first of this log
	begins := true
	// chunks have the low 32 bits of the number
	fits := func(c chunk) bool { return c.kind > 4 && c.number == uint32(number) }
	scan, err := scanFile(fsys, path, fits, func(e *edges, later bool) {
		n, ok := parseNote(e.tail)
		h.promised = max(h.promised, n.promised)
		if later {
			return
		}
		first := begins
		begins = false
		if *records++; *records == 1 {
			h.known, h.begins, h.ends = ok, n.before, n.before
		}
		switch {
		case !h.known || !ok || n.before == h.ends || gap != nil:
		case first && h.torn.path != "":
			gap = damagedFile(h.torn.path, "it is unreadable from byte %d: it ends at commit %d, and the next log follows commit %d",
				h.torn.at, h.ends, n.before)
		default:
			gap = damagedFile(path, "commit %d is followed by the successor of commit %d: a record or a whole .log file is lost",
				h.ends, n.before)
		}
		h.known, h.ends = h.known && ok, n.applied
	})
	h.path, h.at = path, scan.bad
	// Pebble ends a log with an empty chunk that has the next number.
	closed = scan.bad >= 0 && scan.stop.number == uint32(number+1) && scan.stop.size == scan.stop.header
	// A reused file has old data of another log behind its end.
	if scan.bad >= 0 && !closed && (scan.laterRecord || scan.stop.number == uint32(number)) {
		h.odd = append(h.odd, place{path, scan.bad})
	}
	switch {
	case err != nil:
		return closed, openError(err)
	case gap != nil:
		return closed, gap
	case scan.bad >= 0 && scan.laterSynced > uint64(scan.bad):
		return closed, damagedFile(path, "invalid record at byte %d", scan.bad)
	}
	return closed, nil
}

// expected returns the newest commit that the store must have.
func (s *Store) expected() uint64 { return max(s.history.promised, s.synced.applied()) }

// doubtful reports whether the logs may lack acknowledged commits. It is called before Pebble opens
// them.
func (s *Store) doubtful() bool {
	h, inFiles := s.history, s.marked.applied
	if h.known {
		return h.ends < s.expected() || h.begins > inFiles
	}
	return s.expected() > inFiles
}

// checkAcknowledged returns an error if an acknowledged commit is missing at the end, or if commits
// are missing between the data files, which have those up to inFiles, and the logs.
func (s *Store) checkAcknowledged(applied, inFiles uint64) error {
	h := s.history
	if h.known && h.begins > inFiles && h.torn.path != "" {
		return damagedFile(h.torn.path, "it is unreadable from byte %d, the data files end at commit %d, and the next log "+
			"follows commit %d",
			h.torn.at, inFiles, h.begins)
	}
	if h.known && h.begins > inFiles {
		return damagedFile(h.path, "it or the .log files before it begin after commit %d, and the data files end at commit %d: "+
			"a .log file is lost", h.begins, inFiles)
	}
	if applied >= s.expected() {
		return nil
	}
	file, where := "*.log", "it is missing or truncated"
	switch {
	case h.at >= 0:
		file, where = h.path, fmt.Sprintf("it is unreadable from byte %d", h.at)
	case h.path != "":
		file, where = h.path, "it is truncated"
	}
	return damagedFile(file, "%s: the readable data ends at commit %d, but commit %d was acknowledged", where, applied, s.expected())
}

// probe opens the database read-only to see what Pebble can read from doubtful logs. In normal mode
// Pebble would write what it can read to data files, and delete the logs.
func (s *Store) probe(o Options) (err error) {
	o.ReadOnly = true
	db, err := s.openPebble(o, true)
	if err != nil {
		return err
	}
	defer func() {
		if closing := db.Close(); err == nil {
			err = closing
		}
	}()
	applied, err := readIndex(db, keyApplied)
	if err != nil {
		return err
	}
	return s.checkAcknowledgedIn(db, applied)
}

// checkAcknowledgedIn calls checkAcknowledged for a database that is open read-only.
func (s *Store) checkAcknowledgedIn(db *pebble.DB, applied uint64) error {
	inFiles, err := durableApplied(db)
	if err != nil {
		return readError("read the applied index", err)
	}
	return s.checkAcknowledged(applied, inFiles)
}
