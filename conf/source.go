package conf

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"gopkg.in/ini.v1"

	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// MaxFileBytes is the greatest size of a configuration or catalog.
const MaxFileBytes = 1 << 20

//go:embed *.ini
var builtin embed.FS

// Shipped returns the text of a shipped file, such as "master.ini".
func Shipped(name string) ([]byte, error) { return builtin.ReadFile(name) }

// readSource returns the text of the file at path, or of the built-in file if path is "", and its
// name for errors.
func readSource(path, builtinName string) (data []byte, source string, err error) {
	source = sourceName(path, builtinName)
	if path == "" {
		data, err = builtin.ReadFile(builtinName)
	} else {
		data, err = readBounded(path)
	}
	switch {
	case err != nil:
		return nil, source, fmt.Errorf("%w %s: %w", ErrUnreadable, source, err)
	case len(data) > MaxFileBytes:
		return nil, source, fmt.Errorf("%w %s: it is larger than %s", ErrUnreadable, source, formatSize(MaxFileBytes))
	}
	if !textfile.IsUTF16(data) {
		data = cleanComments(textfile.Normalize(data))
	}
	data, err = textfile.Decode(data)
	if err != nil {
		return nil, source, fmt.Errorf("%w %s: %w", ErrUnreadable, source, err)
	}
	if bytes.IndexByte(data, 0) >= 0 {
		return nil, source, fmt.Errorf("%w %s: it is not UTF-8 text", ErrUnreadable, source)
	}
	return data, source, nil
}

// cleanComments replaces bytes of comments that are not UTF-8 by question marks, since files of the
// legacy server have comments in GBK.
func cleanComments(data []byte) []byte {
	lines := strings.SplitAfter(string(data), "\n")
	for i, line := range lines {
		if !utf8.ValidString(line) && utf8.ValidString(withoutComment(line)) {
			lines[i] = strings.ToValidUTF8(line, "?")
		}
	}
	return []byte(strings.Join(lines, ""))
}

// withoutComment returns a line without its comment.
func withoutComment(line string) string {
	text := strings.TrimSpace(line)
	name, value, ok := strings.Cut(text, "=")
	if !ok || text[0] == ';' || text[0] == '#' || text[0] == '[' {
		return uncomment(" " + text)
	}
	return name + cleanValue(value)
}

// sourceName returns the name of a file for errors.
func sourceName(path, builtinName string) string {
	if path == "" {
		return "built-in " + builtinName
	}
	return path
}

// readBounded reads a file, but at most one byte more than is allowed.
func readBounded(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, reason(err)
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, MaxFileBytes+1))
	return data, reason(err)
}

// reason removes the operation and path from an error of package os, because the caller's message
// has the path.
func reason(err error) error {
	if e, ok := errors.AsType[*os.PathError](err); ok {
		return e.Err
	}
	return err
}

// parsedSection is a section of a file with its values in their order.
type parsedSection struct {
	name   string
	values []parsedValue
}

// parsedValue is one key = value line, without its comment and quotation marks.
type parsedValue struct {
	key, text string
}

// noSection is ini.v1's name for the keys before the first section.
const noSection = "DEFAULT"

// parseINI parses a file. Sections of the same name are merged; a key that is given twice is an
// *Error.
func parseINI(data []byte, source string) ([]parsedSection, error) {
	last, err := loadINI(data, false)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", source, ErrSyntax, oneLine(withoutPassword(strings.TrimSpace(err.Error()))))
	}
	first, err := loadINI(data, true)
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", source, ErrSyntax, oneLine(withoutPassword(strings.TrimSpace(err.Error()))))
	}
	var sections []parsedSection
	for _, s := range last.Sections() {
		keys, twins := s.Keys(), first.Section(s.Name()).Keys() // each call copies
		if s.Name() == noSection && len(keys) == 0 {
			continue
		}
		parsed := parsedSection{name: s.Name()}
		for i, k := range keys {
			if twin := twins[i]; twin.Value() != k.Value() || len(twin.ValueWithShadows()) > 1 {
				return nil, &Error{Source: source, Section: s.Name(), Key: k.Name(), NoValue: true, Err: ErrDuplicateKey}
			}
			parsed.values = append(parsed.values, parsedValue{k.Name(), cleanValue(k.Value())})
		}
		sections = append(sections, parsed)
	}
	return sections, nil
}

// loadINI runs ini.v1. Of several equal keys the last one counts, or the first with keepFirst:
// ini.v1 cannot refuse them.
//
// Values are returned raw, because ini.v1 would cut "a ; b # c" at the #. cleanValue handles
// comments and quotation marks.
func loadINI(data []byte, keepFirst bool) (*ini.File, error) {
	return ini.LoadSources(ini.LoadOptions{
		KeyValueDelimiters:         "=",
		IgnoreContinuation:         true,
		IgnoreInlineComment:        true,
		PreserveSurroundedQuote:    true,
		AllowShadows:               keepFirst,
		AllowDuplicateShadowValues: keepFirst,
	}, data)
}

// cleanValue returns the value in a line: the text between the first quotation mark and the next
// one of its kind, if only a comment follows; else the text before a comment. A comment starts with
// ; or # at the beginning, after a space, or after the closing mark.
func cleanValue(line string) string {
	line = strings.TrimSpace(line)
	if line != "" && (line[0] == '"' || line[0] == '\'') {
		if inside, rest, closed := strings.Cut(line[1:], line[:1]); closed && uncomment(" "+rest) == "" {
			return inside
		}
	}
	return uncomment(" " + line)
}

// uncomment removes a comment and the spaces around the rest.
func uncomment(line string) string {
	for i := 1; i < len(line); i++ {
		if (line[i] == ';' || line[i] == '#') && (line[i-1] == ' ' || line[i-1] == '\t') {
			line = line[:i]
		}
	}
	return strings.TrimSpace(line)
}

// quoteValue returns text in a form that cleanValue reads back. isLine(text) must hold.
func quoteValue(text string) string {
	plain := cleanValue(text) == text && !strings.HasPrefix(text, "`") && !strings.HasPrefix(text, `"""`)
	switch {
	case plain:
		return text
	case strings.Contains(text, `"`):
		return "'" + text + "'"
	}
	return `"` + text + `"`
}
