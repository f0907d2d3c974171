package cli

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/detect"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/files"
	"github.com/kamaitachi/kamaitachi/internal/data/dataset/sqldb"
)

// fromUsage describes the flag -from of import and feed.
const fromUsage = "`table` or view of a PostgreSQL or MySQL database to read, as NAME or SCHEMA.NAME; instead of -query"

// sqlSources are the databases among the arguments of an import.
type sqlSources struct {
	from     string
	byName   map[string]*sqldb.Database
	subjects sqldb.Subjects // of the destination
	warned   sync.Once      // a source may be read twice
}

// adopt replaces each database URL among the arguments by its name, which has no password.
func (s *sqlSources) adopt(args []string) error {
	s.byName = map[string]*sqldb.Database{}
	for at, arg := range args {
		if !sqldb.IsURL(arg) {
			if isOtherAddress(arg) {
				return usageError("argument %d is neither a file nor a postgres:// or mysql:// URL (it is not shown, since it may have a password)", at+1)
			}
			continue
		}
		db, err := sqldb.Parse(arg)
		if err != nil {
			return usageError("%v", err)
		}
		args[at], s.byName[db.String()] = db.String(), db
	}
	if s.from != "" && len(s.byName) == 0 {
		return usageError("-from needs a postgres:// or mysql:// URL; read a SQLite file with -query")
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

func (s *sqlSources) read(ctx context.Context, db *sqldb.Database, query string) (*sqldb.Rows, error) {
	statement, err := db.Statement(s.from, query)
	if err != nil {
		return nil, usageError("%v", err)
	}
	return db.Read(ctx, sqldb.Query{SQL: statement})
}

// open opens an argument of the import: a database or a file.
func (s *sqlSources) open(ctx context.Context, streams Streams, path string, o dataset.SourceOptions) (*files.File, error) {
	db := s.byName[path]
	if db == nil {
		return files.Open(ctx, path, streams.In, o)
	}
	rows, err := s.read(ctx, db, o.Mapping.Form().Query)
	if err != nil {
		return nil, err
	}
	warn := func(text string) { s.warned.Do(func() { fmt.Fprintf(streams.Err, "%s: warning: %s\n", path, text) }) }
	if s.subjects != nil {
		if err := rows.KeepStoredCodes(ctx, o.Mapping, s.subjects, warn); err != nil {
			return nil, errors.Join(err, rows.Close())
		}
	}
	o.Name = path
	return files.OpenTable(rows, rows.Close, o)
}

// detect writes the mapping of an argument: a database or a file.
func (s *sqlSources) detect(ctx context.Context, streams Streams, path string, words map[string]string) (*detect.Mapping, error) {
	db := s.byName[path]
	if db == nil {
		return files.Detect(ctx, path, streams.In, words)
	}
	rows, err := s.read(ctx, db, words["query"])
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	var declared []sqldb.Key
	if s.from != "" {
		if declared, err = db.Keys(ctx, s.from); err != nil {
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
