package detect

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect/colkind"
	"github.com/kamaitachi/kamaitachi/ingest/detect/vendors"
)

// vendor returns the vendor that has written the file; nil = it is unknown, or the user's options
// give the file a shape of their own.
func (g *guess) vendor() *vendors.Vendor {
	if g.canonical || g.Words["columns"]+g.Words["indicator"]+g.Words["value"] != "" {
		return nil
	}
	return vendors.Recognize(g.header)
}

// stackedVendor is vendor for a header with a row of indicators and a row of subjects. The names of
// these rows count as one more column, such as Price/Ticker.
func (g *guess) stackedVendor() *vendors.Vendor {
	if len(g.Rows) < 3 || slices.ContainsFunc(g.Rows[:3], func(r Row) bool { return len(r.Fields) == 0 }) {
		return nil
	}
	upper, lower, index := g.Rows[0].Fields, g.Rows[1].Fields, g.Rows[2].Fields[0]
	order := dataset.Levels(upper[0], lower[0])
	if order == "" {
		return nil
	}
	stacked := guess{Sample: g.Sample, header: slices.Concat(upper, lower[:1], []string{index, upper[0] + "/" + lower[0]})}
	if order == dataset.NamesSubjectsIndicators {
		stacked.header = slices.Concat(lower, upper[:1], stacked.header[len(upper):])
	}
	v := stacked.vendor()
	if v != nil {
		g.header = stacked.header
	}
	return v
}

// askAbsentRoles asks for the subject or the date if the file lacks the vendor's column for it. A
// mapping may name the subject after the file instead, which holds unless a column could name it.
func (g *guess) askAbsentRoles(v *vendors.Vendor) {
	for _, role := range v.Mapping.Roles() {
		if slices.ContainsFunc(g.header, func(name string) bool { return strings.EqualFold(name, role.Column) }) {
			continue
		}
		switch {
		case g.Words[role.Option] != "":
		case role.Option == "date" && !strings.Contains(role.Column, " + "):
			comment := "the file has no column " + role.Column
			if at := slices.IndexFunc(g.Columns, func(c *column) bool { return c.IsDates() }); at >= 0 {
				comment += fmt.Sprintf(": write %s if that column has the same dates", reference(g.Columns[at]))
			}
			g.say("date", question, comment)
		case role.Option == "subject" && v.Mapping.HasSubjectWithoutColumn():
			at := slices.IndexFunc(g.Columns, func(c *column) bool {
				return (c.Kind == colkind.Text || c.Kind == colkind.Code) && v.Mapping.UseOf(c.Header) == dataset.UseNone
			})
			if at >= 0 {
				g.say("subject", question, fmt.Sprintf("write %s if that column names the subjects, or else =%s", reference(g.Columns[at]),
					dataset.FileSubject))
			} else if !g.IsFile {
				g.say("subject", question, "the rows do not name their subject: write =KEY")
			}
		case role.Option == "subject" && !strings.Contains(role.Column, " + "):
			g.proposeFileSubject()
			g.say("subject", question, fmt.Sprintf("the file has no column %s: write =KEY, or =%s for the name of the file", role.Column,
				dataset.FileSubject))
		}
	}
}

// writeVendor returns the vendor's mapping, with the options that this copy of its data needs.
func (g *guess) writeVendor(v *vendors.Vendor) (*Mapping, error) {
	g.numbers()
	// What the vendor's mapping says of its numbers is no guess.
	g.lines = slices.DeleteFunc(g.lines, func(l vendors.Option) bool { return strings.Contains(v.Text, "\n"+l.Key+" = ") })
	g.say("skip", strings.Join(g.skip, ","), "")
	if v.NeedsSubject {
		g.proposeFileSubject()
		g.say("subject", question, "the rows do not name their subject: write =KEY")
	}
	g.askAbsentRoles(v)
	options := slices.DeleteFunc(g.options(), func(o vendors.Option) bool { return o.Key == "ignore" })
	ignored, err := g.strangers(v)
	if err != nil {
		return nil, err
	}
	if len(ignored) > 0 {
		options = append(options, vendors.Option{Key: "ignore", Value: strings.Join(ignored, ", "), Comment: "further columns of this file"})
	}
	text := fmt.Sprintf("; kamaitachi import -map THIS-FILE %s\n;\n; The columns are those of %s, so this is the built-in mapping %s.\n%s",
		g.argument(), v.Title, v.Name, v.With(options))
	return &Mapping{Text: text}, nil
}

// strangers returns the columns that the vendor's mapping does not know and cannot import, and
// those that the user ignores.
func (g *guess) strangers(v *vendors.Vendor) (ignored []string, err error) {
	words := map[string]string{}
	if v.NeedsSubject {
		words["subject"] = "=subject"
	}
	maps.Copy(words, g.Words)
	known, err := dataset.ReadMapping(v.Name, words)
	if err != nil {
		return nil, err
	}
	if given := g.Words["ignore"]; given != "" {
		ignored = append(ignored, given)
	}
	for _, c := range g.Columns {
		isValue := c.Name == c.Header && indicator(c.Name) == c.Name &&
			(c.Kind == colkind.Number || c.Kind == colkind.Year || c.Kind == colkind.Empty && !colkind.SuggestsDates(c.Name))
		switch use := known.UseOf(c.Header); {
		case use == dataset.UseIgnored && v.Mapping.UseOf(c.Header) == dataset.UseField && c.Header != "" && g.Words["declare-date"] != "":
			ignored = append(ignored, reference(c)) // the option has replaced it
		case use == dataset.UseIgnored || c.Header == "" && c.Kind == colkind.Empty:
		case use == dataset.UseNone || use == dataset.UseOwnName && !isValue || c.Name != c.Header:
			ignored = append(ignored, reference(c))
		}
	}
	return ignored, nil
}
