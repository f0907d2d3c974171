// Package library writes the usual financial formulas for the tables and columns of a catalog
// (docs/guides/library.md). The formulas, and the names by which it knows columns, are the data in
// conf/library.
package library

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"

	data "github.com/kamaitachi/kamaitachi/conf/library"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
)

// All selects every set.
const All = "all"

// place says in which tables the column of a role may be.
type place string

const (
	inPrices  place = "prices"
	inDaily   place = "daily"
	inReports place = "reports"
	inRates   place = "rates"
)

// role is a column that formulas need, such as the close. roles.yaml explains the fields.
type role struct {
	Role          string
	In            place
	Flow, Sparse  bool
	Spare, Totals bool
	Names         []columnName

	Stock, Erratic bool
	Flag           dataset.Flag
	Like, Total    string
}

// columnName is a name under which a vendor delivers a role.
type columnName struct {
	Name     string
	Exact    bool
	Beside   []string
	Tables   []string
	Scale    float64
	Adjusted bool
	Note     string

	words string // It is the result of sortedWords for a name of the short form.
	short bool   // The name has the short form.
	total bool   // addTotals has made the name.
}

func (c *columnName) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		c.words, c.short = sortedWords(n.Value, nil), true
		return n.Decode(&c.Name)
	}
	type fields columnName
	return n.Decode((*fields)(c))
}

// alternative is one way to compute a term or a formula. sets.yaml explains the fields.
type alternative struct {
	Is, If, Unless, Note, Warning string
	Unadjusted                    bool
}

func (a *alternative) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.ScalarNode {
		return n.Decode(&a.Is)
	}
	type fields alternative
	return n.Decode((*fields)(a))
}

// definition lists alternatives, the preferred one first.
type definition []alternative

func (d *definition) UnmarshalYAML(n *yaml.Node) error {
	if n.Kind == yaml.SequenceNode {
		return n.Decode((*[]alternative)(d))
	}
	*d = make(definition, 1)
	return n.Decode(&(*d)[0])
}

// formula is the template of a formula. sets.yaml explains the fields.
type formula struct {
	Name, Title, Format string
	In, Span            string
	FirstBar            string `yaml:"first_bar"`
	ByName              bool   `yaml:"by_name"`
	Is                  definition

	isHelper bool
}

type screen struct {
	Name, Title, Among, Where, Sort string
	Columns                         []string
	Limit                           int
}

// Set is a group of formulas and screens that a user selects by name.
type Set struct {
	Name, Title string
	Formulas    []formula
	Screens     []screen
}

// Contents returns the names of the set's formulas and screens.
func (s *Set) Contents() (names []string) {
	for _, f := range s.Formulas {
		names = append(names, f.Name)
	}
	for _, one := range s.Screens {
		names = append(names, one.Name)
	}
	return names
}

// contents is the parsed data.
type contents struct {
	Terms   map[string]definition
	Helpers []formula
	Sets    []Set
	Checks  []*checkDefinition

	roles    []*role
	formulas map[string]formula // of the sets, and the helpers

	abbreviations map[string]string
}

// decodeEmbedded reads the documents of one of the library's files.
func decodeEmbedded(text []byte, documents ...any) {
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	for _, into := range documents {
		if err := d.Decode(into); err != nil {
			panic("BUG: the embedded library is invalid: " + err.Error())
		}
	}
}

// loadChecks is separate from load, because every command needs the names of the checks for its
// help, and should not wait for the rest of the library.
var loadChecks = sync.OnceValue(func() *contents {
	checks := new(contents)
	decodeEmbedded(data.Checks, checks)
	return checks
})

var load = sync.OnceValue(func() *contents {
	c := &contents{formulas: map[string]formula{}}
	decodeEmbedded(data.Roles, &c.roles, &c.abbreviations)
	decodeEmbedded(data.Sets, c)
	checks := loadChecks()
	for _, r := range c.roles {
		r.addTotals()
	}
	c.Checks = checks.Checks
	maps.Copy(c.Terms, checks.Terms)
	for i := range c.Helpers {
		c.Helpers[i].isHelper = true
	}
	for _, s := range append([]Set{{Formulas: c.Helpers}}, c.Sets...) {
		for _, f := range s.Formulas {
			c.formulas[f.Name] = f
		}
	}
	return c
})

func findRole(name string) *role {
	for _, r := range load().roles {
		if r.Role == name {
			return r
		}
	}
	return nil
}

// Sets returns all sets. Callers must not change them.
func Sets() []Set { return load().Sets }

// Select returns the sets of some names, in the order of the library.
func Select(names []string) ([]Set, error) {
	known := []string{All}
	for _, s := range Sets() {
		known = append(known, s.Name)
	}
	for _, name := range names {
		if slices.Contains(known, name) {
			continue
		}
		for _, s := range Sets() {
			if slices.Contains(s.Contents(), name) {
				return nil, fmt.Errorf("%s is not a set, but a formula of the set %s", name, s.Name)
			}
		}
		return nil, fmt.Errorf("unknown set %q; the sets are %s%s", name, strings.Join(known, ", "), suggest.Hint(name, slices.Values(known)))
	}
	return slices.DeleteFunc(slices.Clone(Sets()), func(s Set) bool { return !slices.Contains(names, All) && !slices.Contains(names, s.Name) }), nil
}
