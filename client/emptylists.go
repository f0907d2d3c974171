package client

import (
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A list of subjects, report types or periods that is empty but not nil selects none. The wire does
// not tell such a list from an absent one, so every method passes its request through this file
// before it is encoded. Package transport cannot do that: gateways give it decoded requests, whose
// absent lists are empty slices that are being reused.

// isEmptyList reports whether a list is present and empty.
func isEmptyList[T any](list []T) bool { return list != nil && len(list) == 0 }

// selectingLists returns the lists of subjects and report types of a request. Unused places are
// nil.
func selectingLists(request protocol.Message) [3]*[]string {
	switch q := request.(type) {
	case *protocol.Snapshot:
		return listsOfView(&q.View, &q.Subjects)
	case *protocol.Period:
		return listsOfView(&q.View, &q.Subjects)
	case *protocol.Recent:
		return listsOfView(&q.View, &q.Subjects)
	case *protocol.SelectSnapshot:
		return listsOfView(&q.View, nil)
	case *protocol.SelectPeriod:
		return listsOfView(&q.View, nil)
	case *protocol.Search:
		return [3]*[]string{&q.Subjects}
	case protocol.Screening:
		s := q.Question()
		return [3]*[]string{&s.Subjects, &s.Only, &s.ReportTypes}
	}
	return [3]*[]string{}
}

// listsOfView leaves out the subjects if their numbers take their place.
func listsOfView(v *protocol.View, subjects *[]string) [3]*[]string {
	if len(v.Numbers) > 0 {
		subjects = nil
	}
	return [3]*[]string{subjects, &v.ReportTypes}
}

// spellEmptyLists returns the request, or a copy in which each empty list is replaced by a list
// that selects none on the wire. Neither a subject nor a report type has the empty name.
func spellEmptyLists[M protocol.Message](request M) M {
	for i, list := range selectingLists(request) {
		if list != nil && isEmptyList(*list) {
			request = operation.Copy(request)
			*selectingLists(request)[i] = []string{protocol.NoSubject}
		}
	}
	// No date is impossible, so a query of no periods asks for no report type instead.
	if q, ok := any(request).(*protocol.Recent); ok && isEmptyList(q.Periods) {
		none := *q
		none.ReportTypes = []string{""}
		return any(&none).(M)
	}
	return request
}

// checkRemoveScope rejects a delete of reports that would take more than its caller has named. A
// list to which nothing was appended is nil, so nil cannot stand for all subjects here.
func checkRemoveScope(w *protocol.Remove) error {
	switch {
	case w.AllSubjects && (w.Kind != protocol.RemoveReports || w.Subjects != nil):
		return badRequest("remove: AllSubjects applies only to reports, and excludes Subjects")
	case w.Kind != protocol.RemoveReports:
		return nil
	case len(w.Subjects) == 0 && !w.AllSubjects:
		return badRequest("remove: Subjects is empty, so nothing is deleted; to delete reports of all subjects, set AllSubjects")
	case isEmptyList(w.Types):
		return badRequest("remove: Types is empty, so nothing is deleted; to delete reports of all types, leave it nil")
	}
	return nil
}

// checkSavedLists rejects a saved screen that could never have a row.
func checkSavedLists(s *protocol.SavedScreen) error {
	if isEmptyList(s.Screen.Subjects) {
		return badRequest("saved screen %q: subjects: the list is empty; omit it to screen all subjects", s.Name)
	}
	if isEmptyList(s.Screen.ReportTypes) {
		return badRequest("saved screen %q: report_types: the list is empty; omit it to screen the table's default types", s.Name)
	}
	return nil
}

// clearAbsentLists makes those absent lists of a catalog nil that a caller may put into a request.
// Decoding into a used catalog leaves them empty, and they would then select nothing.
func clearAbsentLists(catalog *protocol.Catalog) {
	for _, table := range catalog.Tables {
		if len(table.ReportTypes) == 0 {
			table.ReportTypes = nil
		}
		for i := range table.Screens {
			for _, list := range selectingLists(&table.Screens[i].Screen) {
				if len(*list) == 0 {
					*list = nil
				}
			}
		}
	}
}

func badRequest(format string, args ...any) error {
	return protocol.Errorf(protocol.CodeBadRequest, format, args...)
}
