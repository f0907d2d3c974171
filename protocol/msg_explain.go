package protocol

// MaxParts is the maximum length of Explanation.Parts.
const MaxParts = 1_000

var (
	explainLayout     = layoutOf[Explain]()
	explanationLayout = layoutOfReply[Explanation]()
)

// Explain asks why a screen includes or excludes a subject. The response gives the value of each
// part of the screen's expressions for that subject. Offset, Limit and the limit of TopPer are
// ignored.
type Explain struct {
	Screen `wire:"screen"`
	// Subject is the key of the subject. An unknown key fails with ErrNotFound.
	Subject string `wire:"subject"`
}

// AppendTo appends the message.
func (e *Explain) AppendTo(dst []byte) []byte { return explainLayout.appendTo(dst, e) }

// Decode reads the message.
func (e *Explain) Decode(payload []byte) error { return explainLayout.decodeMessage(payload, e) }

// Explanation is the response to Explain.
type Explanation struct {
	Applied uint64
	// Stale says why and since when the data may be out of date. The SDK sets it from the header of
	// the response.
	Stale   Staleness
	Subject ScreenRow `wire:"subject"`
	// Member is true if the subject belongs to the universe.
	Member bool `wire:"is"`
	// Reported is true if the subject has a report that the screen sees.
	Reported bool `wire:"+"`
	// Passes is true if the subject satisfies the condition.
	Passes bool `wire:"+"`
	// Parts is empty unless Member and Reported are both true, or ExcludedBy is set.
	Parts []ExplainedPart `wire:"parts,max=MaxParts"`
	// ExcludedBy names the option that removed the subject from the universe, if any:
	// ExcludedByFresh or ExcludedByAmong. Member is then false, and Parts explains the condition of
	// that option.
	ExcludedBy string `wire:"excluded_by,feature=options,requested"`
}

// These are the values of Explanation.ExcludedBy.
const (
	ExcludedByFresh = "fresh"
	ExcludedByAmong = "among"
)

// ExplainedPart is a node in the tree of an expression: a name, or an operator or function with its
// arguments. In Explanation.Parts, each part is followed by the parts inside it, which have a
// greater Depth.
type ExplainedPart struct {
	// In identifies the expression within the screen, such as "where", "sort key 1" or `column
	// "margin"`.
	In string `wire:"in"`
	// Depth is 0 for the whole expression.
	Depth int `wire:"depth"`
	// Column is the position of the part in the expression's text, in characters counted from 1.
	Column int `wire:"column"`
	// Value holds the part's single value. Its Name is the text of the part.
	Value ScreenValues `wire:"value"`
	// Failed is true if the part is a reason why the condition is not satisfied.
	Failed bool `wire:"failed"`

	// If the part is a name whose value comes from a report, these fields identify that report and
	// its declaration. Otherwise ReportDate is not given.
	ReportDate  Instant `wire:"report_date"`
	DeclareDate Instant `wire:"declare_date"`
	ReportType  string  `wire:"report_type"`
}

// AppendTo appends the message.
func (e *Explanation) AppendTo(dst []byte) []byte { return explanationLayout.appendTo(dst, e) }

// Decode reads the message, which owns what it holds.
func (e *Explanation) Decode(payload []byte) error {
	return explanationLayout.decodeMessage(payload, e)
}
