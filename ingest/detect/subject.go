package detect

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/roles"
)

// chooseSubject finds the column with the subjects, unless the user has named it.
func (g *guess) chooseSubject() {
	if g.Words["subject"] != "" {
		return
	}
	g.ChooseSubject()
	if g.Subject != nil {
		g.Subject.Used = g.Candidates == nil
	}
}

// saySubject names the column with the subjects, or asks. Without evidence, any text may have them.
func (g *guess) saySubject(spread bool) {
	if g.Subject == nil && g.Words["subject"] == "" {
		g.Candidates = slices.DeleteFunc(g.Of(colkind.Code, colkind.Text), func(c *column) bool {
			return c.HasDates() || c.IsClass() && roles.Distinct(c.Values) == 1 || colkind.Pattern("index").MatchString(c.Header) && c.Kind == colkind.Code
		})
		g.Subject = cmp.Or(g.Candidates...)
	}
	switch {
	case g.Words["subject"] != "":
	case g.Subject != nil && g.Subject.Used:
		g.say("subject", g.Subject.Name, "")
		if slices.ContainsFunc(g.Subject.Values, func(text string) bool { return strings.Contains(text, ",") }) {
			g.say("comma", ".", "replaces the commas in subjects, which cannot contain any")
		}
	case len(g.Candidates) > 0:
		g.say("subject", question, "the column with the subject of each row, or =ID for all rows"+among(g.Candidates))
	case spread || g.list:
		g.say("subject", question, "the subject of all rows: =ID")
	default:
		g.proposeFileSubject()
		g.say("subject", question, "the subject of all rows: =ID, or ={file} for the name of the file. If the column names are subjects, "+
			"delete this line and add: columns = subjects and indicator = =close")
	}
}

// called returns the column with a name; nil = there is none.
func (g *guess) called(name string) *column {
	return cmp.Or(roles.Keep(g.Columns, func(c *column) bool { return c.Name == name })...)
}

// subjectIn returns the subject of a row, or "" if all rows have one subject.
func (g *guess) subjectIn(r Row) string {
	if g.Subject == nil {
		return ""
	}
	return r.field(g.Subject.Index)
}
