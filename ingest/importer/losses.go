package importer

import "github.com/kamaitachi/kamaitachi/protocol"

// losses warns of what valid rows lose when they are imported: tags and currencies.
type losses struct {
	tags       replacedTags
	currencies mixedCurrencies
	sent       map[int]string // the warning of each kind that a pipe has given early
}

func newLosses() losses {
	return losses{tags: newReplacedTags(), sent: map[int]string{}}
}

// describe takes the attributes of a row before they are written, and keeps their strings.
func (l *losses) describe(u *protocol.SubjectUpdate) {
	l.tags.add(u)
	l.currencies.describe(u)
}

func (l *losses) byKind(columns []string) []string {
	return append(l.tags.warnings(), l.currencies.warning(columns))
}

// warnEarly gives each kind of warning once, since a pipe may never end. warn may be nil.
func (l *losses) warnEarly(columns []string, warn func(string)) {
	for kind, text := range l.byKind(columns) {
		if warn != nil && text != "" && l.sent[kind] == "" {
			l.sent[kind] = text
			warn(text)
		}
	}
}

// remaining returns the final warnings, except those that were given early with the same counts.
func (l *losses) remaining(columns []string) (warnings []string) {
	for kind, text := range l.byKind(columns) {
		if text != "" && text != l.sent[kind] {
			warnings = append(warnings, text)
		}
	}
	return warnings
}
