package client

import (
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A list of subjects that is empty but not nil selects none. The wire does not tell such a list
// from an absent one, so every method passes its request through this file before it is encoded.
// Package transport cannot do that: gateways give it decoded requests, whose absent lists are empty
// slices that are being reused.

// isEmptyList reports whether a list is present and empty.
func isEmptyList(list []string) bool { return list != nil && len(list) == 0 }

// subjectLists returns the lists by which a request selects subjects. Either may be nil.
func subjectLists(request protocol.Message) [2]*[]string {
	switch q := request.(type) {
	case *protocol.Snapshot:
		return unlessNumbered(&q.View, &q.Subjects)
	case *protocol.Period:
		return unlessNumbered(&q.View, &q.Subjects)
	case *protocol.Recent:
		return unlessNumbered(&q.View, &q.Subjects)
	case *protocol.Search:
		return [2]*[]string{&q.Subjects}
	case protocol.Screening:
		return [2]*[]string{&q.Question().Subjects, &q.Question().Only}
	}
	return [2]*[]string{}
}

// unlessNumbered returns the list of a query, unless the numbers of subjects take its place.
func unlessNumbered(v *protocol.View, subjects *[]string) [2]*[]string {
	if len(v.Numbers) > 0 {
		return [2]*[]string{}
	}
	return [2]*[]string{subjects}
}

// spellEmptyLists returns the request, or a copy in which each empty list of subjects is replaced
// by a list that selects none on the wire.
func spellEmptyLists[M protocol.Message](request M) M {
	for i, list := range subjectLists(request) {
		if list != nil && isEmptyList(*list) {
			request = operation.Copy(request)
			*subjectLists(request)[i] = []string{protocol.NoSubject}
		}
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
	return nil
}

// clearAbsentLists makes the absent lists of a catalog's saved screens nil. Decoding into a used
// catalog leaves them empty, and the screens could then be neither run nor saved again.
func clearAbsentLists(catalog *protocol.Catalog) {
	for _, table := range catalog.Tables {
		for i := range table.Screens {
			if q := &table.Screens[i].Screen; len(q.Subjects) == 0 {
				q.Subjects = nil
			}
		}
	}
}

func badRequest(format string, args ...any) error {
	return protocol.Errorf(protocol.CodeBadRequest, format, args...)
}
