package oracletest

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// This file gives a market tickers that two companies have had.

// reuseTicker cuts a gap into a subject's daily reports, and returns a listing date near its end.
// Some gaps are too short, and some listing dates too early, to separate two companies.
func (m *market) reuseTicker(key string, daily ...*protocol.Put) protocol.SubjectUpdate {
	end := m.last - among[int64](m, 0, 1, 4, 8, 15, 21, 50, 200)*oneDay
	start := end - among[int64](m, 1, 14, 15, 18, 18, 40)*oneDay
	for _, p := range daily {
		p.Reports = slices.DeleteFunc(p.Reports, func(r protocol.Report) bool {
			return r.Subject == key && r.ReportDate >= start+oneDay && r.ReportDate < end
		})
	}
	u := protocol.SubjectUpdate{Subject: protocol.NewSubject(key), Set: protocol.FieldListingDate}
	u.ListingDate = string(protocol.AppendDay(nil, end-among[int64](m, 0, 0, 0, 1, 3, 14, 15)*oneDay))
	m.listings = append(m.listings, u)
	return u
}

// changeOfListing returns a write that removes or restores the listing date of a reused ticker.
func (m *market) changeOfListing() *protocol.Write {
	u := among(m, m.listings...)
	u.ListingDate = among(m, u.ListingDate, "", "2001-02-05")
	return &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}}
}
