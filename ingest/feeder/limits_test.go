package feeder

import (
	"fmt"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/internal/base/subjectlimit"
	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAFullSubjectIsRecognized(t *testing.T) {
	const key = `a "b" 7`
	e := openEngine(t)
	must(t, e.commit(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Indicators: []protocol.Indicator{{ID: "close"}}}}}}))
	reports, versions := &protocol.Put{Table: "px", IDs: []string{"close"}}, &protocol.PutSubjects{}
	for i := range int64(protocol.MaxSubjectRows + 1) {
		reports.Reports = append(reports.Reports, protocol.Report{Subject: key, ReportDate: i, Values: []float64{1}})
	}
	for i := range int64(protocol.MaxVersions + 1) {
		versions.Subjects = append(versions.Subjects, protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Name: fmt.Sprint(i)},
			Set: protocol.FieldName, Effective: protocol.At(i * protocol.SecondsPerDay)})
	}
	must(t, e.commit(&protocol.Write{Put: &protocol.Put{Table: "px", IDs: reports.IDs, Reports: reports.Reports[:60_000]}}))
	reports.Reports = reports.Reports[60_000:]
	full := "reports 100001 " + key
	for want, w := range map[string]*protocol.Write{full: {Put: reports}, "versions": {Subjects: versions}, "": {Rename: &protocol.Rename{From: key}}} {
		err := fmt.Errorf("write: %w", protocol.AsError(e.commit(w)))
		if got := fault.LimitOf(err); got != want {
			t.Errorf("%v: the limit is %q, want %q", err, got, want)
		}
	}
	if subject, count, ok := subjectlimit.ParseReports(full); subject != key || count != 100_001 || !ok {
		t.Errorf("%q is read as %d reports of %q", full, count, subject)
	}
}
