package sqldb

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/go-sql-driver/mysql"
	"golang.org/x/text/unicode/norm"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// IDText returns the cell of an ID as a valid name. Any other bytes, such as a BINARY(16), are
// written as PostgreSQL prints a bytea.
func IDText(cell []byte) []byte {
	unpadded := bytes.TrimRight(cell, " ")
	if len(unpadded) == 0 || protocol.CheckName(string(bytes.TrimSpace(cell))) == nil {
		return cell
	}
	if protocol.CheckText(string(cell)) == nil {
		cell = unpadded
	}
	return hex.AppendEncode([]byte(`\x`), cell)
}

// Equality is the set of differences in spelling that a column ignores when it compares values.
// The zero value ignores none. Cursors of feeds store these bits.
type Equality uint64

// The differences that a column may ignore.
const (
	IgnoresZeros  Equality = 1 << iota // before a number, and at the end of its fraction
	IgnoresCase                        // of ASCII letters
	ignoresDashes                      // as in a UUID
	ignoresCaseOfI
	ignoresOtherCase
	sharpSIsS
	sharpSIsSS
	firstAccent // one bit for each letter of accented follows
)

// accented are the letters that every usual character set has. Collations differ on each of them:
// the Swedish default of latin1 reads é as e, but not å as a.
const accented = "àáâãäåçèéêëìíîïñòóôõöùúûüý"

// accentBytes is the length of each letter of accented.
const accentBytes = 2

const allAccents = (1<<(len(accented)/accentBytes) - 1) * firstAccent

// Fold returns the text that all spellings of a value have in common.
func (e Equality) Fold(text string) string {
	switch {
	case e == 0:
		return text
	case e&IgnoresZeros != 0:
		return withoutZeros(text)
	case e&sharpSIsSS != 0:
		text = strings.ReplaceAll(text, "ß", "ss")
	}
	return strings.Map(e.foldLetter, text)
}

func (e Equality) foldLetter(r rune) rune {
	rule := IgnoresCase
	switch {
	case r == '-' && e&ignoresDashes != 0:
		return -1
	case r == 'ß' && e&sharpSIsS != 0:
		return 's'
	case r == 'I':
		rule = ignoresCaseOfI // Turkish has another small letter for it
	case r > unicode.MaxASCII:
		rule = ignoresOtherCase
	}
	if e&rule != 0 {
		r = unicode.ToLower(r)
	}
	if r > unicode.MaxASCII && e&allAccents != 0 {
		if at := strings.IndexRune(accented, r); at >= 0 && e&(firstAccent<<(at/accentBytes)) != 0 {
			return baseLetter(r)
		}
	}
	return r
}

func baseLetter(r rune) rune { return []rune(norm.NFD.String(string(r)))[0] }

func withoutZeros(number string) string {
	digits, negative := strings.CutPrefix(number, "-")
	if strings.Trim(digits, "0123456789.") != "" {
		return number
	}
	if strings.Contains(digits, ".") {
		digits = strings.TrimSuffix(strings.TrimRight(digits, "0"), ".")
	}
	digits = strings.TrimLeft(digits, "0")
	if negative && digits != "" {
		return "-" + digits
	}
	return digits
}

// EqualityOf returns how a column of a query compares its values. No catalog has the collation of a
// query's column, so the server compares sample texts as values of that column. It reads no row.
func (d *Database) EqualityOf(ctx context.Context, query string, c Column) (Equality, error) {
	switch {
	case c.Kind.IsNumber():
		return IgnoresZeros, nil
	case c.Kind != Text:
		return 0, nil
	}
	const id = "abcdefab-cdef-4bcd-abcd-efabcdefabcd" // also valid in a column of UUIDs
	e, err := d.compare(ctx, query, c, samples{IgnoresCase: {id, strings.ToUpper(id)}, ignoresDashes: {id, strings.ReplaceAll(id, "-", "")}})
	if err != nil || e != IgnoresCase {
		return e, err
	}
	letters := samples{ignoresOtherCase: {"é", "É"}, sharpSIsS: {"ß", "s"}, sharpSIsSS: {"ß", "ss"}}
	for at, r := range accented {
		letters[firstAccent<<(at/accentBytes)] = [2]string{string(r), string(baseLetter(r))}
	}
	for _, more := range []samples{{ignoresCaseOfI: {"i", "I"}}, letters} { // an ASCII column rejects the letters
		found, err := d.compare(ctx, query, c, more)
		if err != nil {
			return 0, err
		}
		e |= found
	}
	return e, nil
}

// samples has two texts for each difference.
type samples map[Equality][2]string

// compare returns the differences whose samples are equal in a column. A column that cannot hold
// the samples, such as an enum, ignores none of the differences.
func (d *Database) compare(ctx context.Context, query string, c Column, pairs samples) (e Equality, err error) {
	selects := []string{fmt.Sprintf("SELECT 0 AS n, %s AS a, %[1]s AS b FROM (%s\n) AS ids WHERE 1 = 0", d.Quote(c.Name), query)}
	for bit, pair := range pairs {
		selects = append(selects, fmt.Sprintf("SELECT %d, '%s', '%s'", bit, pair[0], pair[1]))
	}
	rows, err := d.Texts(ctx, "SELECT CASE WHEN a = b THEN n ELSE 0 END FROM ("+strings.Join(selects, " UNION ALL ")+") AS samples")
	if IsRejection(err) && !IsAbsent(err) || mixesCollations(err) {
		return 0, nil
	}
	for _, row := range rows {
		bit, err := strconv.ParseUint(row[0], 10, 64)
		if err != nil {
			return 0, err
		}
		e |= Equality(bit)
	}
	return e, err
}

func mixesCollations(err error) bool {
	const ofTwo, ofThree, ofMany, inconvertible = 1267, 1270, 1271, 3854
	e, ok := errors.AsType[*mysql.MySQLError](err)
	return ok && (e.Number == ofTwo || e.Number == ofThree || e.Number == ofMany || e.Number == inconvertible)
}
