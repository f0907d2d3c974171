package protocol

// DatedFields are the attributes of a subject that can change from a given day on. All other
// attributes have one value for all times.
const DatedFields = VersionedFields | FieldFiscalYearEnd

// VersionedFields are the DatedFields of release 0.1.0.
const VersionedFields = FieldName | FieldStatus | FieldCategory | FieldTopics | FieldTags

// MaxVersions is the maximum number of dated versions of one subject.
const MaxVersions = 1_024

// SubjectVersion is a change of a subject's attributes that applies from a day on. It changes the
// attributes that Set names, and the other attributes keep their earlier values.
type SubjectVersion struct {
	// Subject is the key of the subject. It is set in the response to ListSubjects.
	Subject string `wire:"subject"`
	// Effective is the first second of the UTC day from which the version applies. If it is not
	// given, the version applies from the beginning.
	Effective Instant      `wire:"effective"`
	Set       SubjectField `wire:"set"`
	Name      string       `wire:"name"`
	Status    string       `wire:"status"`
	Category  string       `wire:"category"`
	// Topics is the complete list of the subject's topics.
	Topics []string `wire:"topics,max=MaxTopics"`
	// Tags replaces all tags of the kinds that it mentions. A tag without Text means that the
	// subject has no tag of that kind.
	Tags []Tag `wire:"tags,max=MaxTags"`
	// FiscalYearEnd is the month, 1 to 12, in which the fiscal year ends, or 0 if it is
	// unspecified.
	FiscalYearEnd uint8 `wire:"fiscal_year_end,feature=settings"`
}

// Shadowed is the response to a PutSubjects with Tell. It lists the subjects for which the write
// has set a value that has no effect today, because a dated version overrides it.
type Shadowed struct {
	Subjects []string `wire:"subjects,max=MaxWriteRows"`
}

var shadowedLayout = layoutOfReply[Shadowed]()

// AppendTo appends the message.
func (s *Shadowed) AppendTo(dst []byte) []byte {
	if len(s.Subjects) == 0 {
		return appendNil(dst)
	}
	return shadowedLayout.appendTo(dst, s)
}

// Decode reads the message, which owns what it holds.
func (s *Shadowed) Decode(payload []byte) error { return shadowedLayout.decodeMessage(payload, s) }
