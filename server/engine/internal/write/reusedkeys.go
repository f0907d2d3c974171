package write

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// checkReusable rejects giving a former key to another company while a formula or a saved screen
// names it, because that definition would then read the other company.
func checkReusable(rt *model.Root, key string) error {
	current, isFormer := rt.CurrentKey(key)
	if !isFormer {
		return nil
	}
	var users []string
	for slot := range rt.Slots() {
		t := rt.Catalog().Table(slot)
		for i := range t.Formulas {
			if f := &t.Formulas[i]; readsSubject(f.Expression, "", key) {
				users = append(users, fmt.Sprintf("formula %s.%s", t.Name, f.ID))
			}
		}
		for i := range t.Screens {
			if s := &t.Screens[i]; namesSubject(&s.Screen, key) {
				users = append(users, fmt.Sprintf("saved screen %q", s.Name))
			}
		}
	}
	if len(users) == 0 {
		return nil
	}
	slices.Sort(users) // Slots differ between nodes.
	return validate.BadRequest("the key %q cannot be reused while definitions name the renamed subject by it; "+
		"first replace it with %q in: %s", key, current, strings.Join(users, ", "))
}

// namesSubject reports whether a screen lists a key, or reads its subject.
func namesSubject(q *protocol.Screen, key string) bool {
	return slices.Contains(q.Subjects, key) || slices.Contains(q.Only, key) || q.Selection.Subject == key ||
		slices.ContainsFunc(protocol.Expressions(q), func(text string) bool { return readsSubject(text, q.Params, key) })
}

// readsSubject reports whether an expression has a key in the first argument of the function of, as
// a text or as the value of a parameter.
func readsSubject(expression string, params protocol.Params, key string) bool {
	var previous, token lex.Token
	var inKey []bool // For each open bracket, it says whether the lexer is in the first argument of of.
	for lexer := lex.New(expression); lexer.Next(&token) == nil && token.Kind != lex.End; previous = token {
		switch {
		case token.Is("("):
			inKey = append(inKey, previous.Kind == lex.Name && previous.Text == "of")
		case len(inKey) == 0:
		case token.Is(")"):
			inKey = inKey[:len(inKey)-1]
		case token.Is(","):
			inKey[len(inKey)-1] = false
		case !slices.Contains(inKey, true):
		case token.Kind == lex.Text && token.Text == key:
			return true
		case token.Kind == lex.Param:
			var values map[string]any
			if json.Unmarshal([]byte(params), &values) == nil && values[token.Text] == key {
				return true
			}
		}
	}
	return false
}

// checkNoKeyTaken rejects deleting only the reports of an import that has given a former key to a
// new subject. That subject would stay, empty, and hide the renamed one. Shards may have different
// journals, so they check it only in a dry run.
func (d *draft) checkNoKeyTaken(id protocol.ImportID) error {
	if !d.strict || d.next.Share() != nil && !d.preview {
		return nil
	}
	journals, err := d.readTableJournals(id, store.UndoOfSubjects)
	if err != nil {
		return d.failed(err)
	}
	created := map[string]bool{}
	var freed []string
	for subject, records := range journals {
		steps, err := decodeSteps(subject, records, store.DecodeSubjectSteps)
		if err != nil {
			return d.failed(err)
		}
		for i := range steps {
			created[subject] = created[subject] || steps[i].Created
			for _, tag := range tagsOf(steps[i].Before.Tags, tagkind.FormerKey) {
				if !slices.Contains(steps[i].After.Tags, tag) {
					freed = append(freed, tagkind.KeyOfText(tag.Text))
				}
			}
		}
	}
	if freed = slices.DeleteFunc(freed, func(key string) bool { return !created[key] }); len(freed) == 0 {
		return nil
	}
	return validate.BadRequest("the import gave the former key %q to a new subject, which would stay without reports and hide the "+
		"renamed subject; undo the import instead (kamaitachi import -undo %s), which restores the former key",
		slices.Min(freed), shellword.Quote(id.String()))
}
