package sqlitedb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// Survey is what an import must know of a whole database of the legacy server before it writes.
type Survey struct {
	Dates  Dates
	Growth dataset.Growth
	// Named has the keys of the subjects that have a name in some row. It is never nil.
	Named map[string]bool
	// HasEmptyNames is set if the name of some row is empty, and not NULL.
	HasEmptyNames bool
}

// ReadSurvey reads a database. It ignores bad rows, which the import reports.
func ReadSurvey(ctx context.Context, path string) (survey Survey, err error) {
	s, err := Open(ctx, path, dataset.SourceOptions{Create: true})
	if err != nil {
		return survey, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	if survey.Growth, err = s.readGrowth(); err != nil {
		return survey, err
	}
	has, err := s.columns(ctx)
	if err != nil {
		return survey, err
	}
	if survey.Dates, err = s.readDates(ctx, has); err != nil {
		return survey, err
	}
	survey.Named = map[string]bool{}
	if slices.Contains(has, stockName) {
		err = s.readNames(ctx, &survey)
	}
	return survey, err
}

func (s *Source) readNames(ctx context.Context, survey *Survey) error {
	rows, err := s.db.QueryContext(ctx, fmt.Sprintf("SELECT DISTINCT %s, %s FROM %s WHERE %s IS NOT NULL AND %s IS NOT NULL",
		text(subjectKey), text(stockName), tableName, subjectKey, stockName))
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		var key, name string
		if err := rows.Scan(&key, &name); err != nil {
			return err
		}
		if strings.TrimSpace(name) == "" {
			survey.HasEmptyNames = true
		} else {
			survey.Named[key] = true
		}
	}
	return rows.Err()
}
