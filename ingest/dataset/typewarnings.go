package dataset

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// typeWarning returns the warning about a report type; "" = there is none.
func (a *assembler) typeWarning(reportType string) string {
	if a.typeWarnings == nil {
		return ""
	}
	return a.typeWarnings[reportType]
}

// typeWarningsFor returns the warnings about reports that go into a table, by report type. A table
// that an older version of the mapping has created may lack a type in its series or its default
// types. The warning about that type has the command that adds it.
func (m *Mapping) typeWarningsFor(t *protocol.Table) map[string]string {
	var lacking []string
	command := "kamaitachi catalog set -table " + shellword.Quote(t.Name)
	if absent := beyond(m.settings.ReportTypes, t.ReportTypes); absent != nil {
		lacking = absent
		command += " -report-types " + shellword.Quote(strings.Join(m.settings.ReportTypes, ","))
	}
	if absent := beyond(spansOf(m.settings.Series), spansOf(t.Series)); absent != nil {
		for _, span := range absent {
			lacking = append(lacking, span.Type)
		}
		command += " -series " + shellword.Quote(m.settings.Series)
	}
	if lacking == nil {
		return nil
	}
	warnings := map[string]string{}
	for _, reportType := range lacking {
		warnings[reportType] = fmt.Sprintf("table %s lacks a setting that the mapping has for this type, so queries miss these reports; run: %s",
			t.Name, command)
	}
	return warnings
}

// beyond returns the elements of a mapping's setting that a table's setting lacks. It returns nil
// if the table's setting is empty or has other elements, since the user has then chosen it.
func beyond[S ~[]E, E comparable](mapped, stored S) S {
	if len(stored) == 0 || slices.ContainsFunc(stored, func(e E) bool { return !slices.Contains(mapped, e) }) {
		return nil
	}
	var absent S
	for _, e := range mapped {
		if !slices.Contains(stored, e) {
			absent = append(absent, e)
		}
	}
	return absent
}

// spansOf reads a series that has been validated.
func spansOf(text string) protocol.Series {
	series, _ := protocol.ParseSeries(text)
	return series
}
