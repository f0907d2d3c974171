package filekind

import "testing"

func TestKinds(t *testing.T) {
	for _, c := range []struct {
		head        string
		sqlite, sql bool
	}{
		{"SQLite format 3\x00\x10\x00", true, false}, {"SQLite format 3", false, false}, {"", false, false},
		{"PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;", false, true}, {"\xef\xbb\xbf\r\n create TABLE x(", false, true},
		{"-- MySQL dump 10.13", false, true}, {"--\n-- PostgreSQL database dump\n--", false, true}, {"/*!40101 SET", false, true},
		{"subject,report_date,pragma", false, false}, {"insert,into,x", false, false}, {"--,a", false, false}, {`{"subject":"x"}`, false, false},
	} {
		if IsSQLite([]byte(c.head)) != c.sqlite || IsSQL([]byte(c.head)) != c.sql {
			t.Errorf("%q: SQLite %v, SQL %v", c.head, IsSQLite([]byte(c.head)), IsSQL([]byte(c.head)))
		}
	}
}
