// Package vendors recognizes the files and tables of known data vendors by their columns.
//
// A vendor is data: a mapping in conf/maps with a section [vendor]. import -detect and feed init
// propose that mapping instead of guessing, because it states what columns cannot show, such as the
// day of publication, year-to-date values and units.
package vendors

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"gopkg.in/ini.v1"

	"github.com/kamaitachi/kamaitachi/conf/maps"
	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// Vendor is a built-in mapping that can be recognized.
type Vendor struct {
	Name  string // of the mapping
	Title string // what its rows are, such as "Tushare's daily bars"
	Note  string // what a user of these rows must know; "" = nothing
	Text  string // of the mapping

	Mapping *dataset.Mapping
	// NeedsSubject is set if the rows do not name their subject. Mapping then has a placeholder.
	NeedsSubject bool

	columns [][]string // the rows have one column of each group
	unless  []string   // and none of these
}

// All returns the vendors in the order of their names. Callers must not change them.
var All = sync.OnceValue(func() (all []*Vendor) {
	for _, name := range maps.Names() {
		v, err := read(name)
		if err != nil {
			panic(fmt.Sprintf("BUG: the built-in mapping %s: %v", name, err))
		}
		if v != nil {
			all = append(all, v)
		}
	}
	return all
})

// read returns nil for a mapping that has no section [vendor].
func read(name string) (*Vendor, error) {
	text, _ := maps.Text(name)
	file, err := ini.LoadSources(ini.LoadOptions{KeyValueDelimiters: "=", IgnoreContinuation: true}, text)
	if err != nil || !file.HasSection("vendor") {
		return nil, err
	}
	value := func(section, key string) string { return file.Section(section).Key(key).Value() }
	v := &Vendor{Name: name, Title: value("vendor", "title"), Note: value("vendor", "note"), Text: string(text)}
	for _, group := range split(value("vendor", "columns"), ",") {
		v.columns = append(v.columns, split(group, "|"))
	}
	v.unless = split(value("vendor", "unless"), ",")
	words := map[string]string{}
	if v.NeedsSubject = value("subject", "column")+value("subject", "default")+value("file", "subject") == ""; v.NeedsSubject {
		words["subject"] = "=subject"
	}
	v.Mapping, err = dataset.ReadMapping(name, words)
	return v, err
}

func split(text, separator string) []string {
	parts := strings.Split(text, separator)
	for i := range parts {
		parts[i] = strings.TrimSpace(parts[i])
	}
	return parts
}

// Recognize returns the vendor whose identifying columns are all among some names, in any letter
// case. Of several, it returns the one that asks for the most columns. nil = there is none.
func Recognize(columns []string) (found *Vendor) {
	has := func(name string) bool {
		return name != "" && slices.ContainsFunc(columns, func(c string) bool { return strings.EqualFold(c, name) })
	}
	lacks := func(group []string) bool { return !slices.ContainsFunc(group, has) }
	for _, v := range All() {
		if !slices.ContainsFunc(v.columns, lacks) && lacks(v.unless) && (found == nil || len(v.columns) > len(found.columns)) {
			found = v
		}
	}
	return found
}
