package decode

import (
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// removeKinds are the values of "what" in the body of POST /api/v2/delete.
var removeKinds = map[string]protocol.RemoveKind{
	"reports": protocol.RemoveReports, "subjects": protocol.RemoveSubjects, "indicator": protocol.RemoveIndicator,
	"table": protocol.RemoveTable, "import": protocol.RemoveImport, "expired": protocol.RemoveExpired,
}

// removeBody is the body of POST /api/v2/delete.
type removeBody struct {
	protocol.Remove
	all bool // every report of the table
}

// removeFields are the fields of POST /api/v2/delete. Others are errors: ignoring a misspelled
// condition would delete more than intended.
var removeFields = map[string]func(*removeBody, *reader){
	"what":         func(w *removeBody, r *reader) { w.Kind = readRemoveKind(r) },
	"table":        func(w *removeBody, r *reader) { w.Table = r.name() },
	"subjects":     func(w *removeBody, r *reader) { w.Subjects = r.someOf("subject") },
	"from":         func(w *removeBody, r *reader) { w.Range.From = r.asFrom(r.time(times.Span.Lower)) },
	"to":           func(w *removeBody, r *reader) { w.Range.To = r.asTo(r.time(times.Span.Upper)) },
	"report_types": func(w *removeBody, r *reader) { w.Types = r.someOf("report type") },
	"declared_from": func(w *removeBody, r *reader) {
		w.Declared.From = r.bound(&r.bounds.DeclaredFrom, r.time(times.Span.Lower))
	},
	"declared_to": func(w *removeBody, r *reader) {
		w.Declared.To = r.bound(&r.bounds.DeclaredTo, r.time(times.Span.Upper))
	},
	"all":        func(w *removeBody, r *reader) { w.all = r.OptionalBool() },
	"undeclared": func(w *removeBody, r *reader) { w.Undeclared = r.OptionalBool() },
	"indicator":  func(w *removeBody, r *reader) { w.Indicator = r.OptionalText() },
	"import":     func(w *removeBody, r *reader) { w.Import = readImportID(r) },
	"keep":       func(w *removeBody, r *reader) { w.Keep = readKeep(r) },
	"dry_run":    func(w *removeBody, r *reader) { w.Dry = r.OptionalBool() },
}

// renameFields are the fields of POST /api/v2/subjects/rename.
var renameFields = map[string]func(*protocol.Rename, *reader){
	"from":       func(w *protocol.Rename, r *reader) { w.From = r.Text() },
	"to":         func(w *protocol.Rename, r *reader) { w.To = r.Text() },
	"join":       func(w *protocol.Rename, r *reader) { w.Join = r.OptionalBool() },
	"reuse_keys": func(w *protocol.Rename, r *reader) { w.ReuseKeys = r.OptionalBool() },
	"dry_run":    func(w *protocol.Rename, r *reader) { w.Dry = r.OptionalBool() },
}

// undoFields are the fields of POST /api/v2/imports/undo.
var undoFields = map[string]func(*protocol.Remove, *reader){
	"import":  func(w *protocol.Remove, r *reader) { w.Import = readImportID(r) },
	"dry_run": func(w *protocol.Remove, r *reader) { w.Dry = r.OptionalBool() },
}

// Undo decodes the undo of an import.
func (d *Decoder) Undo(data []byte) (*protocol.Remove, error) {
	w := &protocol.Remove{Kind: protocol.RemoveImport, Undo: true}
	if err := readFields(d.strict(data), w, undoFields); err != nil {
		return nil, err
	}
	if !w.Import.Given() {
		return nil, FieldError("import", "the id of an import is required; GET /api/v2/imports lists them")
	}
	return w, nil
}

func readRemoveKind(r *reader) protocol.RemoveKind {
	what := r.Text()
	kind, ok := removeKinds[what]
	if !ok {
		r.Fail("%.40q is not known; expected reports, subjects, indicator, table, import or expired", what)
	}
	return kind
}

func readImportID(r *reader) protocol.ImportID {
	id, err := protocol.ParseImportID(r.Text())
	if err != nil {
		r.Fail("%v", err)
	}
	return id
}

func readKeep(r *reader) string {
	keep := r.OptionalText()
	if _, err := protocol.ParseRetention(keep); err != nil {
		r.Fail("%.40q: %v", keep, err)
	}
	return keep
}
