package job

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect"
	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// Sources are the databases among the arguments of an import.
type Sources struct {
	From string // the table that is read from each database; "" = the mapping has a query

	byName   map[string]*sqldb.Database
	subjects sqldb.Subjects // of the destination
	warned   sync.Once      // a source may be read twice
}

// Adopt replaces each database URL among the arguments by its name, which has no password.
func (s *Sources) Adopt(args []string) error {
	s.byName = map[string]*sqldb.Database{}
	for at, arg := range args {
		if !sqldb.IsURL(arg) {
			if isOtherAddress(arg) {
				return command.UsageError("argument %d is neither a file nor a postgres:// or mysql:// URL (it is not shown, since it may have a password)", at+1)
			}
			continue
		}
		db, err := sqldb.Parse(arg)
		if err != nil {
			return command.UsageError("%v", err)
		}
		args[at], s.byName[db.String()] = db.String(), db
	}
	if s.From != "" && len(s.byName) == 0 {
		return command.UsageError("-from needs a postgres:// or mysql:// URL; read a SQLite file with -query")
	}
	return nil
}

// isOtherAddress reports whether an argument is no file, and looks like the connection string of
// another program, such as jdbc:postgresql://... or host=db password=...
func isOtherAddress(arg string) bool {
	if !strings.Contains(arg, "://") && !strings.Contains(strings.ToLower(arg), "password=") {
		return false
	}
	_, err := os.Stat(arg)
	return err != nil
}

func (s *Sources) read(ctx context.Context, db *sqldb.Database, query string) (*sqldb.Rows, error) {
	statement, err := db.Statement(s.From, query)
	if err != nil {
		return nil, command.UsageError("%v", err)
	}
	return db.Read(ctx, sqldb.Query{SQL: statement})
}

// open opens an argument of the import: a database or a file.
func (s *Sources) open(ctx context.Context, stdin io.Reader, report Messages, path string, o dataset.SourceOptions) (*files.File, error) {
	db := s.byName[path]
	if db == nil {
		return files.Open(ctx, path, stdin, o)
	}
	rows, err := s.read(ctx, db, o.Mapping.Form().Query)
	if err != nil {
		return nil, err
	}
	warn := func(text string) { s.warned.Do(func() { report.Warnf(path, "%s", text) }) }
	if s.subjects != nil {
		if err := rows.KeepStoredCodes(ctx, o.Mapping, s.subjects, warn); err != nil {
			return nil, errors.Join(err, rows.Close())
		}
	}
	o.Name = path
	return files.OpenTable(rows, rows.Close, o)
}

// Detect writes the mapping of an argument: a database, a directory or a file.
func (s *Sources) Detect(ctx context.Context, stdin io.Reader, report Messages, path string, words map[string]string) (*detect.Mapping, error) {
	if isDirectory(path) {
		paths, err := FilesOf(path)
		if err != nil {
			return nil, err
		}
		return files.DetectDirectory(ctx, detect.Directory{Path: path, Files: withoutEmptyFiles(paths, report)}, words)
	}
	db := s.byName[path]
	if db == nil {
		return files.Detect(ctx, path, stdin, words)
	}
	rows, err := s.read(ctx, db, words["query"])
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var declared []sqldb.Key
	if s.From != "" {
		if declared, err = db.Keys(ctx, s.From); err != nil {
			return nil, err
		}
	}
	var keys detect.Keys
	for _, k := range declared {
		if k.Table != "" {
			keys.Foreign = append(keys.Foreign, k.Columns...)
		} else if k.Primary && len(k.Columns) == 1 {
			keys.Primary = k.Columns[0]
		}
	}
	return files.DetectTable(path, rows, words, keys)
}
