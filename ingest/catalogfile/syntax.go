package catalogfile

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"sort"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kamaitachi/kamaitachi/internal/base/textfile"
)

// pastedSpace matches a space that YAML takes for a letter, in an indentation or after a key.
var pastedSpace = regexp.MustCompile(`^ *(\w+:)?[\x{a0}\x{3000}]`)

func parseYAML(from io.Reader) (*yaml.Node, error) {
	data, err := io.ReadAll(io.LimitReader(from, maxFileBytes+1))
	if err != nil {
		return nil, err
	}
	if len(data) > maxFileBytes {
		return nil, fmt.Errorf("the file is larger than %d MiB", maxFileBytes>>20)
	}
	data, err = textfile.Decode(data)
	if err != nil {
		return nil, err
	}
	number := 0
	for line := range bytes.Lines(data) {
		number++
		if bytes.ContainsFunc(line, func(r rune) bool { return r < ' ' && r != '\t' && r != '\n' }) {
			return nil, fmt.Errorf("line %d: invalid character; save the file as UTF-8 text", number)
		}
		if pastedSpace.Match(line) {
			return nil, fmt.Errorf("line %d: found a no-break or full-width space; replace it with a plain space", number)
		}
	}
	var document, second yaml.Node
	decoder := yaml.NewDecoder(bytes.NewReader(data))
	if err = decoder.Decode(&document); errors.Is(err, io.EOF) {
		return nil, errNoTables
	}
	if err == nil {
		err = decoder.Decode(&second)
	}
	switch {
	case err == nil:
		return nil, errorAt(&second, "a second YAML document begins; list all tables in one")
	case !errors.Is(err, io.EOF):
		return nil, fmt.Errorf(`%s; indent with spaces, and put a value in quotes if it begins with punctuation or contains ": "`,
			locateSyntaxError(data, err))
	}
	var lines [][]rune
	for _, line := range lineBreak.Split(string(data), -1) {
		lines = append(lines, []rune(line))
	}
	return document.Content[0], rejectTags(document.Content[0], lines)
}

// lineBreak matches what the YAML library counts as the end of a line.
var lineBreak = regexp.MustCompile(`[\n\x{85}\x{2028}\x{2029}]`)

// rejectTags rejects tags and merge keys. The library drops a lone "!" without a trace, which would
// invert the condition "! (x > 1)", so that tag is found in the text.
func rejectTags(n *yaml.Node, lines [][]rune) error {
	var text []rune
	if n.Line <= len(lines) {
		line := lines[n.Line-1]
		text = line[min(n.Column-1, len(line)):]
	}
	if n.Anchor != "" {
		text = []rune(strings.TrimSpace(strings.TrimPrefix(string(text), "&"+n.Anchor)))
	}
	if n.Style&yaml.TaggedStyle != 0 || n.Tag == "!!merge" || len(text) > 0 && text[0] == '!' {
		return errorAt(n, "YAML tags (!) and merge keys (<<) are not supported; put such a text in quotes")
	}
	for _, child := range n.Content {
		if err := rejectTags(child, lines); err != nil {
			return err
		}
	}
	return nil
}

// locateSyntaxError returns the message of the library. For a wrong indentation that names the
// start of the enclosing block, so the line is found as the end of the shortest part that fails.
func locateSyntaxError(data []byte, err error) string {
	const indentation = "did not find expected key"
	message := strings.TrimPrefix(fmt.Sprint(err), "yaml: ")
	if !strings.HasSuffix(message, indentation) {
		return message
	}
	lines := bytes.SplitAfter(data, []byte("\n"))
	number := sort.Search(len(lines), func(n int) bool {
		return strings.HasSuffix(fmt.Sprint(yaml.Unmarshal(bytes.Join(lines[:n], nil), new(yaml.Node))), indentation)
	})
	return fmt.Sprintf("line %d: %s", number, indentation)
}
