package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Bounds of the search for unknown subjects.
const (
	maxMissing   = 20    // subjects to look up
	neighbours   = 1_000 // keys to compare with an unknown one
	sharedEnding = 3     // bytes at the end of a key in which a suggestion may differ
)

// keysToLookUp returns the listed keys that may need a warning, so that none is reported twice. A
// screen keeps the notice unknown_subjects. All kinds of query warn alike, so a ranking loses the
// notice if the warnings cover its list.
func (a *asked) keysToLookUp(ctx context.Context, c *client.Client, answer *grid) []string {
	if a.screen == nil && len(a.subjects) > 0 && len(a.subjects) <= maxMissing {
		answer.notices = slices.DeleteFunc(answer.notices, isOfUnknownSubjects)
	}
	return unnoticedKeys(ctx, c, a.subjects, answer.notices)
}

func isOfUnknownSubjects(n protocol.Notice) bool { return n.Code == protocol.NoticeUnknownSubjects }

// unnoticedKeys returns the keys other than the one that the notice unknown_subjects names. Nodes
// suggest only similar keys, so it adds subjects of that name to a notice without a suggestion.
func unnoticedKeys(ctx context.Context, c *client.Client, keys []string, notices []protocol.Notice) []string {
	i := slices.IndexFunc(notices, isOfUnknownSubjects)
	if i < 0 {
		return keys
	}
	for _, key := range keys {
		if _, rest, ok := strings.Cut(notices[i].Message, fmt.Sprintf("such as %.80q", key)); ok {
			if !strings.Contains(rest, "did you mean") {
				notices[i].Message += named(ctx, c, key)
			}
			return slices.DeleteFunc(slices.Clone(keys), func(other string) bool { return other == key })
		}
	}
	return keys
}

// warnOfUnanswered prints a warning for each unknown or former key of a query. Answers also omit
// subjects without reports, so it looks up the missing ones.
func warnOfUnanswered(ctx context.Context, c *client.Client, asked []string, answer *grid, w io.Writer) error {
	answered := map[string]bool{}
	for _, row := range answer.rows {
		answered[row[0].text] = true
	}
	for _, r := range answer.renamed {
		answered[r.From] = true
	}
	warnOfRenamed(w, "query", answer.renamed)
	missing := slices.DeleteFunc(slices.Clone(asked), func(key string) bool { return answered[key] })
	return warnOfUnknown(ctx, c, "query", missing, w)
}

// warnOfUnknown prints a warning for each subject that is unknown or hidden, of a command.
func warnOfUnknown(ctx context.Context, c *client.Client, command string, subjects []string, w io.Writer) error {
	looked := 0
	for i, key := range subjects {
		if slices.Contains(subjects[:i], key) {
			continue
		}
		if looked++; looked > maxMissing {
			return nil
		}
		near, known, err := lookUp(ctx, c, key)
		if err != nil {
			return fmt.Errorf("look up subject %q: %w", key, err)
		}
		if !known {
			fmt.Fprintf(w, "kamaitachi %s: warning: no subject %q%s\n", command, key, near)
		} else if near != "" {
			fmt.Fprintf(w, "kamaitachi %s: warning: %s\n", command, near)
		}
	}
	return nil
}

// noteKind notes that no subject has a tag of a kind, if that is so: it is no error, but the kind
// may be misspelt.
func (a *asked) noteKind(ctx context.Context, c *client.Client, kind, topic string) error {
	var l protocol.ValueList
	err := c.Values(ctx, &protocol.ListValues{Of: protocol.TagPrefix + kind, Topic: topic, Limit: 1}, &l)
	if err != nil || len(l.Values) > 0 {
		return err
	}
	if a.note = fmt.Sprintf("no subject has a tag of the kind %q", kind); topic != "" {
		a.note = fmt.Sprintf("no subject of the topic %q has a tag of the kind %q", topic, kind)
	}
	return nil
}

// lookUp reports whether a subject exists, and otherwise returns a hint at a similar key. It
// returns true if it cannot decide cheaply. A subject that exists has a hint only if it is hidden,
// or if the key is a former one.
func lookUp(ctx context.Context, c *client.Client, key string) (hint string, known bool, err error) {
	keys, subjects, err := keysFrom(ctx, c, key, 1)
	if err != nil {
		return "", false, err
	}
	if at := slices.Index(keys, key); at >= 0 && hidden.Is(subjects[at]) {
		return fmt.Sprintf("the subject %q is hidden from screens, rankings, panels and search by %q", key, hidden.Owners(subjects[at])[0]), true, nil
	}
	if slices.Contains(keys, key) || len(keys) == neighbours && keys[len(keys)-1] < key { // it may come later
		return "", true, nil
	}
	var holders protocol.SubjectList
	if err := c.Subjects(ctx, protocol.ListFormerHolders(key), &holders); err != nil {
		return "", false, err
	}
	if len(holders.Subjects) == 1 && key != protocol.NoSubject {
		return renamedText(key, holders.Subjects[0].Key), true, nil
	}
	if keys, _, err = keysFrom(ctx, c, key, sharedEnding); err != nil {
		return "", false, err
	}
	if hint = suggest.Hint(key, slices.Values(keys)); hint == "" {
		hint = named(ctx, c, key)
	}
	return hint, false, nil
}

// warnOfRenamed prints a warning for each former key that a command has listed.
func warnOfRenamed(w io.Writer, command string, renamed []protocol.Renamed) {
	for _, r := range renamed {
		fmt.Fprintf(w, "kamaitachi %s: warning: %s\n", command, renamedText(r.From, r.To))
	}
}

func renamedText(from, to string) string {
	return fmt.Sprintf("the subject %q was renamed to %q", from, to)
}

// maxNamed is how many subjects are suggested by their names.
const maxNamed = 3

// named returns a hint at subjects whose names contain a text; "" = there are none, or they cannot
// be looked for.
func named(ctx context.Context, c *client.Client, text string) string {
	text = strings.ReplaceAll(text, `"`, `""`)
	first, size := utf8.DecodeRuneInString(text)
	q := protocol.Screen{Where: fmt.Sprintf(`name contains "%s" or name contains "%c%s"`, text, unicode.ToUpper(first), text[size:]),
		Fresh: protocol.FreshNone, Limit: maxNamed}
	var r protocol.ScreenResult
	if c.Screen(ctx, &q, &r) != nil || len(r.Rows) == 0 {
		return ""
	}
	var found []string
	for _, row := range r.Rows {
		found = append(found, fmt.Sprintf("%q (%s)", row.Subject, row.Name))
	}
	return "; did you mean " + strings.Join(found, " or ") + "?"
}

// keysFrom returns keys in order, and their subjects. It begins at key without its last bytes.
func keysFrom(ctx context.Context, c *client.Client, key string, less int) ([]string, []*protocol.Subject, error) {
	cut := max(len(key)-less, 0)
	for cut > 0 && !utf8.RuneStart(key[cut]) {
		cut--
	}
	var l protocol.SubjectList
	err := c.Subjects(ctx, &protocol.ListSubjects{After: strings.Clone(key[:cut]), Limit: neighbours}, &l)
	keys := make([]string, len(l.Subjects))
	for i, s := range l.Subjects {
		keys[i] = s.Key
	}
	return keys, l.Subjects, err
}
