package decode

import "github.com/kamaitachi/kamaitachi/protocol"

// Mode has the rules in which routes that share a body differ.
type Mode struct {
	V2      bool // unknown fields are errors, and an empty list selects nothing
	Notices bool // the default of that field in a screen
	Paged   bool // a ranking may have a cursor
	Legacy  bool // the legacy server has the route, and what works there must work here (legacy.go)
}

// SetMode sets the rules for the following bodies.
func (d *Decoder) SetMode(m Mode) { d.reader.Mode = m }

// Cursor returns the cursor of the last body; "" requests the first page.
func (d *Decoder) Cursor() protocol.Optional[string] { return d.reader.cursor }

func (r *reader) readCursor() {
	if r.Peek() != '"' {
		r.cursor = protocol.Optional[string]{Given: r.OptionalBool()}
	} else if r.cursor = protocol.Some(r.Text()); r.cursor.Value == "" {
		r.Fail("expected true, or the value of next in a response")
	}
}

// subjects reads a list of keys. null is the same as no field.
func (r *reader) subjects(dst []string) []string {
	if !r.V2 || r.Peek() == 'n' {
		return r.List(dst)
	}
	keys := r.List(dst)
	if len(keys) == 0 {
		return []string{protocol.NoSubject}
	}
	return keys
}

// reportTypes reads the report types of a query. Forms send an empty text for "not given", so only
// an empty array selects none.
func (r *reader) reportTypes(dst []string) []string {
	types, none := r.listOrNone(dst)
	if none {
		return []string{noReportType}
	}
	return types
}

// noReportType is a name that no report type has.
const noReportType = ""

// listOrNone reads a list, and reports whether it is an empty array that selects nothing.
func (r *reader) listOrNone(dst []string) (items []string, none bool) {
	isArray := r.Peek() == '['
	items = r.List(dst)
	return items, r.V2 && isArray && len(items) == 0
}

// someOf reads a condition of a delete, where an empty list can only be a mistake. what names an
// item of the list. null is the same as no field.
func (r *reader) someOf(what string) []string {
	if r.Null() {
		return nil
	}
	items := r.List(nil)
	if len(items) == 0 {
		r.Fail("the list is empty, and so selects no %s", what)
	}
	return items
}

// params reads the parameters of a screen. A node checks their values.
func (r *reader) params() (p protocol.Params) {
	if c := r.Peek(); c != '{' && c != 'n' {
		r.Expected("an object")
	}
	start := r.Offset()
	if r.Skip(); r.Failed() {
		return ""
	}
	if err := p.UnmarshalJSON([]byte(r.Since(start))); err != nil {
		r.Fail("%v", err)
	}
	return p
}
