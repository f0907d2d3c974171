package protocol

import "slices"

// loggedDatedYearEnd is an extra bit of SubjectUpdate.Set that appears only in the log. It marks an
// update whose fiscal year end applies from its effective day on.
//
// Release 0.1.0 applied a fiscal year end to all times, even in an update with an effective day.
// The log entries of that release, which lack this bit, must keep their effect, or nodes of
// different versions would diverge.
const loggedDatedYearEnd SubjectField = 1 << 7

// datesYearEnd reports whether the update has an effective day and sets the fiscal year end.
func (s *SubjectUpdate) datesYearEnd() bool {
	return s.Effective.Given && s.Set&FieldFiscalYearEnd != 0
}

// DatedFields returns the attributes to which the effective day of an update applies. The result is
// the constant DatedFields, except for a log entry of release 0.1.0, where it is VersionedFields.
func (p *PutSubjects) DatedFields() SubjectField {
	if p.UndatedYearEnds {
		return VersionedFields
	}
	return DatedFields
}

// DatesYearEnd reports whether the write sets a fiscal year end from an effective day on.
func (p *PutSubjects) DatesYearEnd() bool {
	for i := range p.Subjects {
		if p.Subjects[i].datesYearEnd() {
			return !p.UndatedYearEnds
		}
	}
	return false
}

// toLog returns the write in the form in which the log stores it, with loggedDatedYearEnd set. It
// does not change p.
func (p *PutSubjects) toLog() *PutSubjects {
	if !p.DatesYearEnd() {
		return p
	}
	logged := *p
	logged.Subjects = slices.Clone(p.Subjects)
	for i := range logged.Subjects {
		if u := &logged.Subjects[i]; u.datesYearEnd() {
			u.Set |= loggedDatedYearEnd
		}
	}
	return &logged
}

// fromLog reverses toLog. It sets UndatedYearEnds if the entry was written by release 0.1.0.
func (p *PutSubjects) fromLog() {
	for i := range p.Subjects {
		if u := &p.Subjects[i]; u.datesYearEnd() {
			p.UndatedYearEnds = u.Set&loggedDatedYearEnd == 0
			u.Set &^= loggedDatedYearEnd
		}
	}
}
