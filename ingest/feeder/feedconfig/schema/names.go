package schema

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"

	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

var (
	lowerWord = regexp.MustCompile(`^[a-z_][a-z0-9_]*$`)
	listable  = regexp.MustCompile(`^[\pL\pN_]( ?[\pL\pN_%/()$&-])*$`)
)

// needsEscape reports whether a character could end a value of a configuration file, or would not
// reach the file unchanged.
func needsEscape(r rune) bool { return r == '"' || !unicode.IsPrint(r) || termtext.Unsafe(r) }

// IsPrintable reports whether a quoted value of a configuration file can contain a name.
func IsPrintable(name string) bool { return !strings.ContainsFunc(name, needsEscape) }

// IsListable reports whether keys such as date, tags and ignore read a name as that of one column.
func IsListable(name string) bool { return listable.MatchString(name) && IsPrintable(name) }

// Quote returns a name as a quoted identifier. For MySQL, the name must be printable.
func Quote(db *sqldb.Database, name string) string {
	if IsPrintable(name) || !db.IsPostgres() {
		return db.Quote(name)
	}
	var text strings.Builder
	for _, r := range name {
		if needsEscape(r) || r == '\\' {
			fmt.Fprintf(&text, `\+%06x`, r)
		} else {
			text.WriteRune(r)
		}
	}
	return `U&"` + text.String() + `"`
}

// AfterDot returns the identifier of a qualified column. There, no word is reserved.
func AfterDot(db *sqldb.Database, name string) string {
	if lowerWord.MatchString(name) {
		return name
	}
	return Quote(db, name)
}

// AfterAs returns the identifier of an output column. There, only MySQL reserves words.
func AfterAs(db *sqldb.Database, name string) string {
	if db.IsPostgres() {
		return AfterDot(db, name)
	}
	return Quote(db, name)
}
