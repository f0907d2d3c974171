package dataset

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// placeName matches the name of a column by position.
var placeName = regexp.MustCompile(`^column \d+$`)

var wordBreaks = strings.NewReplacer(" ", "", "_", "", "-", "")

// folded returns a name without letter case and word breaks: "Report Date" equals "report_date".
func folded(name string) string { return strings.ToLower(wordBreaks.Replace(trim(name))) }

// reservedFor returns the reserved column that a name spells differently; "" if there is none.
func reservedFor(name string) string {
	if n := len(protocol.TagPrefix); len(name) > n && strings.EqualFold(name[:n], protocol.TagPrefix) {
		return protocol.TagPrefix + name[n:]
	}
	name = folded(name)
	for reserved := range canonical {
		if strings.ReplaceAll(reserved, "_", "") == name {
			return reserved
		}
	}
	return ""
}

// identifies reports whether a reserved column is one that no indicator is plausibly named after.
func identifies(reserved string) bool {
	k := canonical[reserved]
	return k == kindSubject || k == kindReportDate || k == kindDeclareDate
}

// Spelling returns what the spellings of a name have in common that differ only in letter case,
// width or Unicode form.
func Spelling(name string) string {
	if !strings.ContainsFunc(name, func(r rune) bool { return r > unicode.MaxASCII }) {
		return strings.ToLower(name)
	}
	return cases.Fold().String(norm.NFKC.String(name))
}

// otherCase returns the only indicator, stored or new, that has the Spelling of an unknown name; ""
// if the name is known or described, or none or several match.
func (c *columns) otherCase(name string) string {
	if c.has(name) || Describes(c.about, name) {
		return ""
	}
	if c.spellings == nil {
		c.spellings = make(map[string]string, len(c.known))
		for known := range c.known {
			c.addSpelling(known)
		}
	}
	return c.spellings[Spelling(name)]
}

// addSpelling lets otherCase find a known name.
func (c *columns) addSpelling(name string) {
	spelling := Spelling(name)
	if _, ok := c.spellings[spelling]; ok {
		name = ""
	}
	c.spellings[spelling] = name
}

// Describes reports whether a table, which may be nil, has an indicator with this id or code.
func Describes(t *protocol.Table, name string) bool {
	return t != nil && slices.ContainsFunc(t.Indicators, func(in protocol.Indicator) bool { return in.ID == name || in.Code == name })
}

// recasing renames the columns of a header to the spelling that the mapping, the canonical format
// or the table has. An exact match always wins. A name such as Year can also be a new indicator,
// so it becomes a reserved column only if the file rules that out.
type recasing struct {
	header  []string
	rows    []Row // the first data rows
	mapping *Mapping
	columns *columns
	// foreign is set once a key column was renamed: the file does not follow the exact spelling.
	foreign bool
}

// recase changes the header in place.
func recase(header []string, rows []Row, o *SourceOptions) {
	r := recasing{header: header, rows: rows, mapping: o.Mapping, columns: newColumns(&o.Table, o.Create)}
	if r.mapping.Empty() {
		r.mapping = &Mapping{canonical: true}
	}
	m := r.mapping
	for _, column := range slices.Sorted(maps.Keys(m.uses)) {
		for part := range strings.SplitSeq(column, " + ") {
			r.foreign = !slices.Contains(header, column) && r.rename(strings.TrimSpace(part)) || r.foreign
		}
	}
	for _, name := range list(m.ignored) {
		r.rename(name)
	}
	r.reserved(true)
	r.reserved(false)
	if m.named != "" || m.valueID != "" {
		return // the names of the other columns are not indicators
	}
	for _, name := range slices.Sorted(maps.Keys(m.indicators)) {
		if !m.ownNames || r.foreign || !o.Create {
			r.rename(name)
		}
	}
	for _, name := range m.alternativeNames() {
		r.rename(name)
	}
	for i, name := range header {
		if _, isReserved := canonical[name]; isReserved || m.mentions(name) || !m.canonical && !m.ownNames {
			continue
		}
		if known := r.columns.otherCase(name); known != "" && (r.foreign || !m.ignoresAll) && !slices.Contains(header, known) {
			header[i] = known
		}
	}
}

// rename gives a name of the mapping to the only column that has it in another letter case.
func (r *recasing) rename(name string) bool {
	if slices.Contains(r.header, name) {
		return false
	}
	matches := func(column string) bool { return strings.EqualFold(column, name) && !r.mapping.mentions(column) }
	at := slices.IndexFunc(r.header, matches)
	if at < 0 || slices.ContainsFunc(r.header[at+1:], matches) {
		return false
	}
	r.header[at] = name
	return true
}

// reserved renames either the subject and date columns, or the other reserved ones.
func (r *recasing) reserved(keys bool) {
	m := r.mapping
	for i, name := range r.header {
		reserved := reservedFor(name)
		k := canonical[reserved]
		isKey := k == kindSubject || k == kindReportDate
		switch {
		case reserved == "" || isKey != keys || slices.Contains(r.header, reserved) || m.mentions(name) || m.provides(k):
		case isKey:
			r.header[i], r.foreign = reserved, true
		case m.ignoresAll || r.columns.has(name) || r.columns.otherCase(name) != "":
		case identifies(reserved) || r.foreign && m.form.Names != NamesSubjects || r.hasWords(i):
			r.header[i] = reserved
		}
	}
}

// hasWords reports whether a column has text that cannot be the value of an indicator.
func (r *recasing) hasWords(field int) bool {
	numbers := r.mapping.form.numbers
	return slices.ContainsFunc(r.rows, func(row Row) bool {
		text := row.text(field)
		_, err := numbers.Parse(text)
		return err != nil && strings.Trim(text, "0123456789.,%() ") != "" && !slices.Contains(r.mapping.nulls, text) ||
			cells.TypeAt(row.Types, field).IsTime()
	})
}

// recased is recase for one key of NDJSON, whose value is next.
func (n *ndjsonSource) recased(name string) string {
	if _, ok := canonical[name]; ok || n.columns.has(name) {
		return name
	}
	known, reserved := n.columns.otherCase(name), reservedFor(name)
	if first := n.json.Peek(); known == "" && reserved != "" && (identifies(reserved) || n.foreign || first == '"' || first == '[') {
		n.foreign = n.foreign || canonical[reserved] == kindSubject
		return reserved
	}
	return cmp.Or(known, name)
}
