package protocol

import "errors"

// AmbiguousWrite is the Detail of the bad request with which a node rejects a valid Put that would
// probably not be stored as it is meant. A FeedWrite without a name stores the same reports as they
// are given.
const AmbiguousWrite = "ambiguous"

// IsAmbiguous reports whether an error has the Detail AmbiguousWrite.
func IsAmbiguous(err error) bool {
	e, ok := errors.AsType[*Error](err)
	return ok && e.Code == CodeBadRequest && e.Detail == AmbiguousWrite
}

// UndeclaredCorrection returns the rejection of a row without a declare date, whose report has only
// declared versions. declared is the date of one of them, in UTC seconds.
func UndeclaredCorrection(r *Report, declared int64) *Error {
	err := Errorf(CodeBadRequest, "the report of %q for %s was declared on %s, so a row without a declare date would never be current, and "+
		"would be visible before that day; give declare_date (in an import, -declare-date): that date to correct the stored version, or a "+
		"later one to add a version", r.Subject, AppendDay(nil, r.ReportDate), AppendDay(nil, declared))
	err.Detail = AmbiguousWrite
	return err
}
