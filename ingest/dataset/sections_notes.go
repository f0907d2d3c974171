package dataset

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/protocol"
)

var (
	errFootnote = fmt.Errorf("the line is a note, not a subject; %w", errSkipNotes)
	errTotal    = fmt.Errorf("the line is a total, not a subject; %w; if it is a subject, add -pad 0", errSkipNotes)
)

// noteLabels begin a note if a colon follows. Other words before a colon may be prefixes of keys.
var noteLabels = []string{"Source", "Sources", "Note", "Notes", "Unit", "Units", "数据来源", "资料来源", "来源", "注", "备注", "注释", "说明",
	"单位", "數據來源", "資料來源", "來源", "註", "備註", "說明", "單位"}

// HasNoteLabel reports whether a cell begins like a note, as "Source:" does, or is only a label.
func HasNoteLabel(text string) bool {
	label, rest, ok := strings.Cut(text, "：")
	if !ok {
		label, rest, ok = strings.Cut(text, ":")
	}
	return ok && (rest == "" || slices.Contains(noteLabels, strings.Trim(label, "(（* 0123456789")))
}

// keyStyle describes the subjects that a file without dates has had so far.
type keyStyle struct {
	seen   bool // There has been a subject.
	words  bool // A subject has had a character that codes lack, such as a lowercase letter.
	colons bool // A subject has had a full-width colon.
}

func (k *keyStyle) add(key string) {
	k.seen = true
	k.words = k.words || strings.ContainsFunc(key, func(r rune) bool { return r >= 'a' })
	k.colons = k.colons || k.words && strings.Contains(key, "：")
}

func (k *keyStyle) onlyCodes() bool { return k.seen && !k.words }

func isHan(r rune) bool { return unicode.Is(unicode.Han, r) }

// whyNoSubject returns the reason if a row without values is a note or a total, or else nil. In a
// file without dates, such a row would be a valid subject.
func (s *sections) whyNoSubject(a *Assembler, row *Row) error {
	switch {
	case len(s.dates) > 0:
		return nil
	case s.isFootnote(a, row):
		return errFootnote
	case s.isBareTotal(a, row):
		return errTotal
	}
	return nil
}

// isFootnote reports whether a row is a note by its label, or by the punctuation, the script or the
// place of its single cell.
func (s *sections) isFootnote(a *Assembler, row *Row) bool {
	at := firstFilled(row)
	text := row.text(at)
	if slices.Contains(s.keys, at) && HasNoteLabel(text) {
		return true
	}
	if !blank(row.Fields[at+1:]) {
		return false
	}
	const (
		sentenceWords = 4
		sentenceRunes = 16 // This is for scripts without spaces.
	)
	words, hasColon := strings.Count(text, " ")+1, strings.Contains(text, "：")
	isLong := words >= sentenceWords || utf8.RuneCountInString(text) >= sentenceRunes && len(text) > 2*sentenceRunes
	switch {
	case strings.Contains(text, ": "), strings.Contains(text, "。"), words > 1 && strings.HasPrefix(text, "* "):
		return true
	case hasColon && s.style.seen && !s.style.colons:
		return true
	case s.followsGap(row):
		isProse := strings.ContainsFunc(text, isHan) || words > 1 && strings.ContainsFunc(text, unicode.IsLower)
		return isLong || len(s.values) > 0 && (words > 1 || hasColon) || isProse && s.style.onlyCodes()
	}
	return a.skipNoSubject && (len(s.values) > 0 && (isLong || hasColon) || isLong && s.style.onlyCodes())
}

// isBareTotal reports whether a row of a list is called a total. A list has no sums to compare, so
// the label must be neither a ticker nor one of several company names, and be the row's only word.
func (s *sections) isBareTotal(a *Assembler, row *Row) bool {
	at := firstFilled(row)
	text := row.text(at)
	if len(s.values) > 0 || !s.style.seen || at != s.keys[0] || !IsTotal(text) || IsShortTicker(text) {
		return false
	}
	for i := at + 1; i < len(row.Fields); i++ {
		if a.isWordAt(row, i) {
			return false
		}
	}
	return (s.style.onlyCodes() || strings.ContainsFunc(text, isHan)) && !a.mapping.Form().ExactKeys
}

// advise adds the remedy to the error of the current row, if that row seems to be a note or units.
func (t *tableSource) advise(failure error) {
	s, fields := t.sections, t.row.Fields
	bad, ok := errors.AsType[*RowError](failure)
	if !ok || s == nil || bad.Skip || bad.Line != t.row.Line || s.ended != 0 || blank(fields) || errors.Is(bad.Reason, errSkipNotes) {
		return
	}
	isNote := t.isNote(fields) && (len(s.dates) > 0 || s.isFootnote(t.Assembler, &t.row))
	isUnits := errors.Is(bad.Reason, ErrNumber) && !s.hasNumber(t.Assembler, &t.row)
	switch {
	case isNote && errors.Is(bad.Reason, protocol.ErrNameComma): // -comma would not help.
		bad.Column, bad.Reason = "", errFootnote
	case isNote, isUnits && t.lacks(kindReportDate, fields):
		bad.Reason = fmt.Errorf("%w; %w", bad.Reason, errSkipNotes)
	case isUnits && len(s.dates) == 0 && bad.Line == s.unitsLine:
		bad.Reason = fmt.Errorf("%w; if the line has the units of the columns, use -skip units", bad.Reason)
	}
}
