package propose

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/probe"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/query"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/feedconfig/schema"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/record"
)

// checkMark begins a comment about something that the user must confirm.
const checkMark = "CHECK: "

// section is a proposed feed. It is built as a query, and reads its table directly if it can.
type section struct {
	name     string
	q        *query.Query
	probes   *probe.Prober
	settings []setting
	notes    []string
	preview  []string     // what it would store
	private  bool         // it reads a table that seems to belong to the application's users
	question string       // why it is commented out; "" = it is enabled
	identity []query.Expr // of its rows
	quotes   *section     // the quotes that complete its bars; nil = none
	polled   bool         // although it reads a table of a source that replicates

	// explained are the columns that a note names as left out.
	explained []*schema.Column

	clock       clock
	sampledDays int // A sample of its rows has this many report dates.

	actions   *reports   // It is set if the rows are corporate actions, whose section is completed last.
	hasSplits bool       // It selects the ratios of splits.
	rates     *rates     // It is set if the rows are exchange rates.
	currency  query.Expr // It names the currency of a row. Its SQL is "" if no column does.

	// spell turns a code into the key of a subject, as its mapping does; nil = they are equal.
	spell func(code string) string

	// withdraws is set if a column such as removed_at cannot mean a delisting or a departure from
	// an index, and so marks a soft delete.
	withdraws bool
}

// setting is a line of a section. The comment never has text from the database.
type setting struct {
	key, value, comment string
	above               []string // These comments precede the line, and ask for its value.
}

func (s *section) table() *schema.Table { return s.q.Base.Table }

// set adds a key, unless its value is "".
func (s *section) set(key, value, comment string) {
	if value != "" {
		s.settings = append(s.settings, setting{key: key, value: value, comment: comment})
	}
}

func (s *section) get(key string) string {
	if at := slices.IndexFunc(s.settings, func(one setting) bool { return one.key == key }); at >= 0 {
		return s.settings[at].value
	}
	return ""
}

func (s *section) note(layout string, args ...any) {
	s.notes = append(s.notes, fmt.Sprintf(layout, args...))
}

func (s *section) check(layout string, args ...any) { s.note(checkMark+layout, args...) }

// ask comments the section out. Only its first question is printed.
func (s *section) ask(layout string, args ...any) {
	s.question = cmp.Or(s.question, fmt.Sprintf(layout, args...))
}

func (s *section) enabled() bool { return s.question == "" }

func (s *section) hasOutput(name string) bool {
	return slices.ContainsFunc(s.q.Outputs, func(o query.Output) bool { return strings.EqualFold(o.Name, name) })
}

// outputOf returns the output that a key names. Its SQL is "" if there is none.
func (s *section) outputOf(key string) query.Expr {
	if at := slices.IndexFunc(s.q.Outputs, func(o query.Output) bool { return o.Name == s.get(key) }); at >= 0 {
		return s.q.Outputs[at].Expr
	}
	return query.Expr{}
}

func (s *section) selects(e query.Expr) bool {
	return slices.ContainsFunc(s.q.Outputs, func(o query.Output) bool { return o.SQL == e.SQL })
}

// output selects an expression and returns its name. A column of the table keeps its own name.
func (s *section) output(e query.Expr, name string) string {
	if e.Source == s.q.Base {
		name = e.Column.Name
	}
	return s.outputAs(e, name)
}

// outputAs selects an expression under a name, or under a similar name that is free and safe.
func (s *section) outputAs(e query.Expr, name string) string {
	if !schema.IsListable(name) || s.hasOutput(name) || len(name) > maxIdentifier {
		name = freeName(name, s.hasOutput)
	}
	s.q.Outputs = append(s.q.Outputs, query.Output{Name: name, Expr: e})
	return name
}

// maxIdentifier is the number of bytes after which PostgreSQL cuts a name.
const maxIdentifier = 63

var notInWord = regexp.MustCompile(`[^\pL\pN]+`)

// freeName returns a name of letters, digits and underscores that is not taken.
func freeName(text string, taken func(string) bool) string {
	base := cmp.Or(strings.Trim(notInWord.ReplaceAllString(text, "_"), "_"), "unnamed")
	base = strings.ToValidUTF8(base[:min(len(base), maxIdentifier-len("_999"))], "")
	name := base
	for n := 2; taken(name); n++ {
		name = fmt.Sprintf("%s_%d", base, n)
	}
	return name
}

// isPlain reports whether the keys from, alias and ignore can take the place of the query.
func (s *section) isPlain() bool {
	seen := map[*schema.Column]bool{}
	for _, o := range s.q.Outputs {
		hides := func(c *schema.Column) bool { return c != o.Column && strings.EqualFold(c.Name, o.Name) }
		if o.Source != s.q.Base || seen[o.Column] || o.Column.Blanks() != nil || s.table().Find(hides) != nil {
			return false
		}
		seen[o.Column] = true
	}
	return len(s.q.Where)+len(s.q.GroupBy) == 0 && s.q.Union == nil && !s.q.Distinct && !s.table().NeedsQuery
}

// ignored returns the key that lists the columns of the table that are not selected.
func (s *section) ignored() setting {
	unused := slices.DeleteFunc(slices.Clone(s.table().Columns), func(c *schema.Column) bool { return s.selects(s.q.Base.Column(c)) })
	return setting{key: "ignore", value: columnNames(unused)}
}

// keys returns all lines of the section. Some may have no value.
func (s *section) keys() []setting {
	if len(s.q.Outputs) == 0 {
		return append([]setting{{key: "from", value: s.table().Name}}, s.settings...)
	}
	if !s.isPlain() {
		return s.queryKeys()
	}
	var aliases []string
	for _, o := range s.q.Outputs {
		if o.Name != o.Column.Name {
			aliases = append(aliases, o.Column.Name+"="+o.Name)
		}
	}
	return slices.Concat([]setting{{key: "from", value: s.table().Name}, {key: "alias", value: strings.Join(aliases, ", ")}}, s.settings,
		[]setting{s.ignored()})
}

// queryKeys selects all columns of the table by a star if their list is too long to be stored.
func (s *section) queryKeys() []setting {
	keys := append([]setting{{key: "query", value: s.q.String()}}, s.settings...)
	if s.fits(keys) || s.table().NeedsQuery || s.q.GroupBy != nil || s.q.Distinct {
		return keys
	}
	short := s.q.Select()
	for _, o := range s.q.Outputs {
		switch same := s.table().Find(func(c *schema.Column) bool { return strings.EqualFold(c.Name, o.Name) }); {
		case same == nil && o.Source != s.q.Base:
			short.Outputs = append(short.Outputs, o)
		case same != o.Column || same.Blanks() != nil:
			return keys
		}
	}
	short.Outputs = append(short.Outputs, query.Output{Expr: query.Expr{SQL: s.q.Base.Alias + ".*"}})
	keys[0].value = short.String()
	return append(keys, s.ignored())
}

// fits reports whether the cluster can store a definition with some keys.
func (s *section) fits(keys []setting) bool {
	d := record.Definition{Database: s.q.DB, Source: sourceName(s.q.DB), Words: map[string]string{}}
	for _, k := range keys {
		d.Words[k.key] = k.value
	}
	return d.Validate() == nil
}

// verify comments the section out unless it can be stored and the source accepts its query.
func (s *section) verify() {
	if !s.fits(s.keys()) {
		s.ask("this section is too long to be stored. Can a view at the source select its columns?")
	}
	if s.enabled() && !s.isPlain() {
		if failure := s.probes.Failure(s.q); failure != "" {
			s.ask("the source rejects this query: %s. How should it read?", failure)
		}
	}
}
