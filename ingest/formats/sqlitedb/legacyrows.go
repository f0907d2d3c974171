package sqlitedb

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
)

// LegacyRow is a row of a database of the legacy server, as that server reads it.
type LegacyRow struct {
	RowID           int64
	Subject         string
	ReportDate      int64
	Name, EndDate   sql.NullString
	Year, Period    sql.NullString
	Category, Topic sql.NullString
	Income, Profit  sql.NullFloat64
}

// ReadLegacyRows returns all rows in the order of their rowids. The table must have every column
// that the legacy server uses.
func ReadLegacyRows(ctx context.Context, path string) (all []LegacyRow, err error) {
	if err := checkFile(path); err != nil {
		return nil, err
	}
	db, err := openDatabase(path)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", path, err)
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	rows, err := db.QueryContext(ctx, `SELECT rowid, subject_key, CAST(report_date AS INTEGER), stock_name, CAST(end_date AS TEXT), year, period,
		category, topic, operating_income, parent_holder_net_profit FROM `+tableName+` ORDER BY rowid`)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %w", path, ErrTable, err)
	}
	defer rows.Close()
	for rows.Next() {
		var r LegacyRow
		err := rows.Scan(&r.RowID, &r.Subject, &r.ReportDate, &r.Name, &r.EndDate, &r.Year, &r.Period, &r.Category, &r.Topic, &r.Income, &r.Profit)
		if err != nil {
			return nil, fmt.Errorf("%s: row %d: %w", path, r.RowID, err)
		}
		all = append(all, r)
	}
	return all, errors.Join(rows.Err(), db.verify())
}
