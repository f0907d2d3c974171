package importer

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// currencyTag is the kind of tag by which a file says that its subjects differ in their currency.
const currencyTag = "currency"

// mixedCurrencies finds indicators whose values are written with different currencies. Subjects
// with different currency tags are not compared.
type mixedCurrencies struct {
	tags  map[string]string // by subject
	signs map[taggedColumn][]string
	mixed map[int][2]string // by column: the first two signs that differ
}

type taggedColumn struct {
	tag    string
	column int
}

// describe notes the currency tag of a subject. It keeps the strings of u.
func (m *mixedCurrencies) describe(u *protocol.SubjectUpdate) {
	for _, tag := range u.Tags {
		if tag.Kind != currencyTag {
			continue
		}
		if m.tags == nil {
			m.tags = map[string]string{}
		}
		m.tags[u.Key] = tag.Text
	}
}

// addCurrencies notes the currencies of a row. With an Intent, a mix of them is an error.
func (i *importer) addCurrencies(rec *dataset.Record) error {
	m := &i.losses.currencies
	tag, described := m.tags[rec.Report.Subject]
	if i.judge == nil {
		m.add(rec, tag)
		return nil
	}
	if !described {
		stored, _, err := i.judge.Keys.find(i.ctx, rec.Report.Subject)
		if err != nil {
			return err
		}
		tag = stored.currency
	}
	m.add(rec, tag)
	if len(m.mixed) > 0 {
		return ambiguous("line %d: %s", rec.Line, m.warning(i.src.Columns()))
	}
	return nil
}

// add compares the currencies of a row with those of earlier rows whose subjects have a currency
// tag.
func (m *mixedCurrencies) add(rec *dataset.Record, tag string) {
	if m.signs == nil {
		m.signs, m.mixed = map[taggedColumn][]string{}, map[int][2]string{}
	}
	for _, c := range rec.Currencies {
		key := taggedColumn{tag, c.Column}
		signs := m.signs[key]
		if _, known := m.mixed[c.Column]; known || slices.Contains(signs, c.Sign) {
			continue
		}
		m.signs[key] = append(signs, c.Sign)
		if at := slices.IndexFunc(signs, func(sign string) bool { return !cells.SameCurrency(sign, c.Sign) }); at >= 0 {
			m.mixed[c.Column] = [2]string{signs[at], c.Sign}
		}
	}
}

// warning returns the warning about a source with these columns, or "".
func (m *mixedCurrencies) warning(columns []string) string {
	if len(m.mixed) == 0 {
		return ""
	}
	const maxNamed = 5
	mixed := slices.Sorted(maps.Keys(m.mixed))
	text := ""
	for n, column := range mixed[:min(len(mixed), maxNamed)] {
		if n > 0 {
			text += ", "
		}
		text += fmt.Sprintf("%s (%q and %q)", columns[column], m.mixed[column][0], m.mixed[column][1])
	}
	if len(mixed) > maxNamed {
		text += fmt.Sprintf(" and %d more indicators", len(mixed)-maxNamed)
	}
	return "mixed currencies in " + text + ": only the numbers are stored, so they cannot be compared; add a column tag.currency " +
		`with values such as fx:USD, and convert in queries, as in close * of(tag("currency"), fx.usd)`
}
