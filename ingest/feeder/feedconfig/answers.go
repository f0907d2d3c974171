package feedconfig

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// What feed init cannot decide is a key with the value Undecided. A file that has such a key is
// rejected.
const (
	// Undecided is the value that feed init leaves to the user.
	Undecided = "?"
	// Skip is the answer that leaves out a section, or that makes a part of a query NULL.
	Skip = "skip"
	// UseKey says whether a section is fed. Its value is yes or Skip.
	UseKey = "use"
	// PartPrefix begins the keys whose values are parts of the section's query.
	PartPrefix = "sql-"
	// AfterKey lists the feeds whose changes go first, between commas.
	AfterKey = "after"
)

var placeholder = regexp.MustCompile(`\$\{(` + PartPrefix + `[^}]*)\}`)

// Placeholder returns the text that stands for the value of a key in a query.
func Placeholder(key string) string { return "${" + key + "}" }

// SkipParts returns a query as if each of its parts were answered with Skip.
func SkipParts(query string) string { return placeholder.ReplaceAllString(query, "NULL") }

// take removes a key of the section, and returns its value.
func (f *Feed) take(name string) (value string, found bool) {
	at := slices.IndexFunc(f.Keys, func(k Key) bool { return k.Name == name })
	if at < 0 {
		return "", false
	}
	value = f.Keys[at].Value
	f.Keys = slices.Delete(f.Keys, at, at+1)
	return value, true
}

// applyAnswers returns the feeds that are in use, with complete queries. Its error names all open
// questions.
func applyAnswers(sources, feeds []Feed) (used []Feed, err error) {
	var skipped []string
	for _, f := range feeds {
		if slices.Contains(f.Keys, Key{Name: UseKey, Value: Skip}) {
			skipped = append(skipped, f.Name)
		} else {
			used = append(used, f)
		}
	}
	if open := append(openQuestions("source", sources), openQuestions("feed", used)...); len(open) > 0 {
		return nil, fmt.Errorf("replace each question mark as the comment above it says: %s", strings.Join(open, "; "))
	}
	for i := range used {
		f := &used[i]
		if answer, found := f.take(UseKey); found && answer != "yes" {
			return nil, fmt.Errorf("[feed %s]: %s = %s: expected yes or %s", f.Name, UseKey, answer, Skip)
		}
		if err := f.fillQuery(); err != nil {
			return nil, fmt.Errorf("[feed %s]: %w", f.Name, err)
		}
		if list, found := f.take(AfterKey); found {
			names := slices.DeleteFunc(SplitList(list), func(name string) bool { return slices.Contains(skipped, name) })
			f.Keys = append(f.Keys, Key{Name: AfterKey, Value: strings.Join(names, ", ")})
		}
	}
	return used, nil
}

// SplitList returns the names between the commas of a value.
func SplitList(value string) (names []string) {
	for name := range strings.SplitSeq(value, ",") {
		if name = strings.TrimSpace(name); name != "" {
			names = append(names, name)
		}
	}
	return names
}

func openQuestions(kind string, sections []Feed) (open []string) {
	for _, s := range sections {
		for _, k := range s.Keys {
			if k.Value == Undecided {
				open = append(open, fmt.Sprintf("[%s %s] %s = %s", kind, s.Name, k.Name, Undecided))
			}
		}
	}
	return open
}

// fillQuery moves the values of the keys with PartPrefix into the query.
func (f *Feed) fillQuery() (err error) {
	query, found := f.take("query")
	if !found {
		return nil
	}
	for _, k := range slices.Clone(f.Keys) {
		if !strings.HasPrefix(k.Name, PartPrefix) || !strings.Contains(query, Placeholder(k.Name)) {
			continue
		}
		if f.take(k.Name); k.Value == Skip {
			k.Value = "NULL"
		}
		query = strings.ReplaceAll(query, Placeholder(k.Name), k.Value)
	}
	if missing := placeholder.FindStringSubmatch(query); missing != nil {
		err = errors.New("the query needs the key " + missing[1])
	}
	f.Keys = append(f.Keys, Key{Name: "query", Value: query})
	return err
}
