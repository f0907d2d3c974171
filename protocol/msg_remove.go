package protocol

// RemoveKind says what a Remove takes away.
type RemoveKind uint8

// The kinds of a Remove. Numbers from 128 on are reserved for records of the log.
const (
	RemoveReports   RemoveKind = 1 // of one table: those that meet every condition that is given
	RemoveSubjects  RemoveKind = 2 // with their reports in all tables, their attributes, topics and tags
	RemoveIndicator RemoveKind = 3 // of one table, with all its values; its position stays empty for ever
	RemoveTable     RemoveKind = 4 // with all its reports and indicators
	RemoveImport    RemoveKind = 5 // the reports that an import created and no other write has changed since
	// RemoveExpired is about the reports of one table that are older than its retention allows.
	// With Dry it counts them, for Keep if that is given. Nodes drop them by themselves, in such
	// writes.
	RemoveExpired RemoveKind = 6
)

// Remove deletes by condition, all or nothing. It takes effect in one entry of the log.
// Removing what is not there is no error where it is reports or subjects.
type Remove struct {
	Kind  RemoveKind `wire:"kind"`
	Table string     `wire:"table"` // required, except for RemoveSubjects and RemoveImport

	// Subjects lists the subjects to remove or, for RemoveReports, the subjects of the reports.
	Subjects []string `wire:"subjects,max=MaxWriteRows"`
	// AllSubjects takes the place of Subjects in a RemoveReports of every subject. The SDK requires
	// one of the two. It is not encoded: on the wire and in the log, no Subjects means all.
	AllSubjects bool
	// These are the conditions of RemoveReports. A condition that is not given lets every report
	// pass. The SDK rejects Types that is empty but not nil.
	Range      Range    `wire:"range"`                  // of the report date
	Types      []string `wire:"types,max=MaxWriteRows"` // report types
	Declared   Range    `wire:"declared"`               // of the declare date; a report without one lies in no range
	Undeclared bool     `wire:"undeclared"`             // only reports without a declare date

	Indicator string   `wire:"indicator"` // id or code
	Import    ImportID `wire:"import"`    // of RemoveImport

	// Dry asks what would be removed, and removes nothing.
	Dry    bool   `wire:"dry"`
	Origin Origin `wire:",inline"`

	// Keep is the retention that a dry run of RemoveExpired assumes; "" = that of the table.
	Keep string `wire:"keep,feature=settings"`
	// Undo makes RemoveImport also restore what the import changed or removed, and remove the
	// subjects that it created. It fails unless the import is in the state UndoAvailable.
	Undo bool `wire:"undo,feature=undo"`
}

// Op returns OpRemove.
func (r *Remove) Op() Op { return OpRemove }

// WriteOrigin returns r.Origin.
func (r *Remove) WriteOrigin() *Origin { return &r.Origin }

// Narrowed reports whether a RemoveReports has a condition. Without one it takes every report of
// its table.
func (r *Remove) Narrowed() bool {
	return len(r.Subjects)+len(r.Types) > 0 || r.Range != Range{} || r.Declared != Range{} || r.Undeclared
}

// ImportID names one import: random bytes, drawn when it begins. The zero value names none.
type ImportID [16]byte

// FeatureJoin is the feature of HELLO of nodes that accept Rename.Join.
const FeatureJoin = "join"

// Rename gives a subject another key, in all tables, with its attributes, topics and tags. Without
// Join the other key must be of no subject. A name that was the key becomes the other key.
// From becomes a former key of the subject, by which reads still find it.
type Rename struct {
	From   string `wire:"from"`
	To     string `wire:"to"`
	Dry    bool   `wire:"dry"` // asks what would be moved, and moves nothing
	Origin Origin `wire:",inline"`
	// Join merges From into the existing subject To (docs/internals/spec/semantics.md, rule 27). It
	// fails if both have a report of the same identity.
	Join  bool  `wire:"join,feature=join"`
	Fence Fence `wire:"fence,feature=fence"` // a dry run ignores it
	// ReuseKeys allows To to be a former key of another subject, which then loses it. A rename with
	// a fence comes from a feed that knows the subject by its ID, and does not need it.
	ReuseKeys bool `wire:"reuse_keys,feature=former_keys"`
}

// Op returns OpRename.
func (r *Rename) Op() Op { return OpRename }

// WriteOrigin returns r.Origin.
func (r *Rename) WriteOrigin() *Origin { return &r.Origin }

// Removed is what a Remove has removed or a Rename has moved, or would.
type Removed struct {
	// Index is of the log entry that did it; of a dry run the applied index at which it was
	// counted. It travels in the header.
	Index      uint64
	Reports    int `wire:"reports"`
	Values     int `wire:"values"` // numbers in those reports, or of the indicator
	Subjects   int `wire:"subjects"`
	Indicators int `wire:"indicators"`
	Tables     int `wire:"tables"`
	// Left is how many reports of the import are left, because the import did not create them or
	// they were changed since.
	Left int `wire:"left"`
	// Repeated says that the write had been carried out before, by the entry of Index; what it
	// removed is not known any more.
	Repeated bool `wire:"repeated"`
	// Newest is the table's newest report date, and Cutoff the first second that its retention
	// keeps. Only RemoveExpired gives them, for a table with reports. Its Subjects are those that
	// lose reports.
	Newest Instant `wire:"newest,feature=settings"`
	Cutoff Instant `wire:"cutoff,feature=settings"`
	// Only Remove.Undo gives these: the reports and the subjects that got earlier values back, and
	// the subjects that later writes kept from being undone. Its Left counts such reports. One that
	// was undone in part counts as restored and as left.
	Restored         int `wire:"restored,feature=undo"`
	RestoredSubjects int `wire:"restored_subjects,feature=undo"`
	LeftSubjects     int `wire:"left_subjects,feature=undo"`
}
