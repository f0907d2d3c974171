package protocol

// Limits of what is stored. Writes beyond them are bad requests.
const (
	MaxKeyLen      = 255    // bytes of a subject key, id, code, topic, kind, report type or period
	MaxTextLen     = 4_096  // bytes of a name, title, unit, status, listing date, category or tag text
	MaxIndicators  = 4_096  // of one table
	MaxTables      = 1_024  //
	MaxWriteRows   = 65_536 // reports, subjects or deletes in one write
	MaxTopics      = 1_024  // of one subject
	MaxTags        = 1_024  // of one subject
	MaxYear        = 9_999
	MaxSubjectRows = 100_000 // reports of one subject in one table
	MaxImports     = 16      // that are remembered of one table: the newest
)

// WriteMessage is a write as it travels. Each operation of KindWrite has one.
type WriteMessage interface {
	Message
	// Op returns the operation that carries it out.
	Op() Op
	// WriteOrigin returns the message's own origin, by which a repeat is known.
	WriteOrigin() *Origin

	decode(c *cursor)
}

// Report is one row: the values of one subject at one report date as declared at one time. Its
// identity is (table, Subject, ReportDate, Type, DeclareDate); writing that again replaces it
// whole, or what Put.Keep does not keep (docs/internals/spec/semantics.md, rule 3).
type Report struct {
	Subject     string  `wire:"subject"`
	ReportDate  int64   `wire:"report_date"`  // UTC seconds, end of the period
	Type        string  `wire:"type"`         // "" = the table's default
	DeclareDate Instant `wire:"declare_date"` // absent sorts before every date
	Period      string  `wire:"period"`       // "596001", "Q1", ...; may be empty
	Year        int32   `wire:"year"`         // 0 = the year of ReportDate
	// Values holds one number or Missing per column; shorter than the columns = Missing for the
	// rest.
	Values []float64 `wire:"values,max=MaxIndicators"`
}

// Put writes reports into one table, all or none.
type Put struct {
	Table   string   `wire:"table"`
	IDs     []string `wire:"ids,max=MaxIndicators"` // ids or codes of the columns of Values; empty = the table's indicators in order
	Reports []Report `wire:"reports,max=MaxWriteRows"`
	Origin  Origin   `wire:",inline"`
	// Keep says what stays of a stored report that one of the Put has the identity of. The zero
	// value replaces it whole.
	Keep Keep `wire:"keep"`
	// Import is the import that the Put belongs to, if it is one; Source says whose and of what,
	// for people: a file, a user. The cluster remembers which reports the last MaxImports imports
	// of each table created.
	Import ImportID `wire:"import"`
	Source string   `wire:"source"`
	// CreateTime and UpdateTime, in UTC seconds, become those of the subjects in the table, as GET
	// shows them. Not given = the create time stays, or is that of the write where there is none
	// yet, and the update time is that of the write.
	CreateTime Instant `wire:"create_time"`
	UpdateTime Instant `wire:"update_time"`
	// Undoable keeps what the Put replaces, so that its import can be undone (Remove.Undo). It
	// requires Import.
	Undoable bool `wire:"undoable,feature=undo"`
	// Offsets describes the dates of Reports that have another day in UTC than on their own clocks.
	// client.NewPut sets it, and the client stores those dates on their own days. It does not
	// travel.
	Offsets []TimeOffset
	// GuessedIDs lists those IDs that client.NewPut has derived from the names of fields. The
	// client replaces them if the table spells them with another case or other underscores. It does
	// not travel.
	GuessedIDs []string
}

// TimeOffset says that a subject's report date or declare date, in UTC seconds, was given on a
// clock that is Offset seconds ahead of UTC.
type TimeOffset struct {
	Subject         string
	Seconds, Offset int64
}

// Op returns OpPut.
func (p *Put) Op() Op { return OpPut }

// WriteOrigin returns p.Origin.
func (p *Put) WriteOrigin() *Origin { return &p.Origin }

// Keep is a bit set of what a Put leaves of a report that it would otherwise replace whole.
type Keep uint8

// The bits of Keep. Where no report of the identity is stored they mean nothing.
const (
	// KeepColumns keeps the values of columns that Put.IDs does not name. Missing in a column that
	// it names is no value. Empty IDs name all columns, and none where no report of the Put has
	// Values.
	KeepColumns Keep = 1 << iota
	// KeepPeriod keeps the period where the report's is "".
	KeepPeriod
	// KeepYear keeps the year where the report's is 0.
	KeepYear
	// Merge keeps all that the Put does not say.
	Merge = KeepColumns | KeepPeriod | KeepYear
)

// Delete removes all reports of the subjects in a table and keeps the subjects. It is idempotent.
type Delete struct {
	Table    string   `wire:"table"`
	Subjects []string `wire:"subjects,max=MaxWriteRows"`
	Origin   Origin   `wire:",inline"`
}

// Op returns OpDelete.
func (d *Delete) Op() Op { return OpDelete }

// WriteOrigin returns d.Origin.
func (d *Delete) WriteOrigin() *Origin { return &d.Origin }

// PutSubjects creates and changes subjects, all or none.
type PutSubjects struct {
	Subjects []SubjectUpdate `wire:"subjects,max=MaxWriteRows"`
	Origin   Origin          `wire:",inline"`
	// Tell asks for Shadowed, which is filled once the write is carried out.
	Tell     bool `wire:"tell"`
	Shadowed Shadowed
	// UndatedYearEnds is set by decoding a log entry of release 0.1.0 (see DatedFields). It does
	// not travel.
	UndatedYearEnds bool
	// Import and Source are those of Put. With an Import the write is always undoable.
	Import ImportID `wire:"import,feature=undo"`
	Source string   `wire:"source,feature=undo"`
	// Expected makes the write conditional: it fails with ErrCursorMismatch unless this is the sum
	// of SubjectDigest over its distinct subjects, as they are stored. 0 = no condition.
	Expected uint64 `wire:"expected,feature=expected_subjects"`
	// ReuseKeys says that new companies have taken the former keys among the keys of Subjects. They
	// become new subjects, and the renamed subjects lose these former keys. Without it, a write
	// under a former key is rejected.
	ReuseKeys bool `wire:"reuse_keys,feature=former_keys"`
}

// Op returns OpPutSubjects.
func (p *PutSubjects) Op() Op { return OpPutSubjects }

// WriteOrigin returns p.Origin.
func (p *PutSubjects) WriteOrigin() *Origin { return &p.Origin }

// PutTables creates tables (by Number, which must be new, or 0 = the next free one) or changes
// those that exist by that name: indicators are appended, and one that exists already gets the Kind
// and the flags for splits that are given, and the texts of Indicator.Set; Series, Cadence, the
// settings, formulas and saved screens are set where they are given. All or none.
type PutTables struct {
	Tables []Table `wire:"tables,max=MaxTables"`
	Origin Origin  `wire:",inline"`
	Fence  Fence   `wire:"fence,feature=fence"`
}

// Op returns OpPutTables.
func (p *PutTables) Op() Op { return OpPutTables }

// WriteOrigin returns p.Origin.
func (p *PutTables) WriteOrigin() *Origin { return &p.Origin }

// Write is one write of a log entry: exactly one of the pointers is set.
type Write struct {
	// Time is the UTC second at which the ordering node stamped the write; create and update times
	// come from it, so that every node that applies the entry stores the same.
	Time     int64
	Put      *Put
	Delete   *Delete
	Subjects *PutSubjects
	Tables   *PutTables
	Remove   *Remove
	Rename   *Rename
	Feed     *FeedWrite

	// Survey is what the engine has learned from other shards, or from its zone data, before the
	// write entered the log. Only log entries carry it, and only the engine reads it.
	Survey string

	// Level is the write level whose rules the write follows. The node that accepts the write sets
	// it. Only log entries carry it, and it is 0 in those from before StrictLevel.
	Level uint64

	// Removed is what a Remove or Rename did, filled when it is applied. It does not travel.
	Removed Removed
}

// StrictLevel is the write level of release 0.7.0, whose rules reject a write that would be stored
// otherwise than it was meant. Logs store the number.
const StrictLevel = 20

// Strict reports whether the rules of StrictLevel apply to the write. Any other write must have the
// outcome and the effect that it had in release 0.6.0.
func (w *Write) Strict() bool { return w.Level >= StrictLevel }
