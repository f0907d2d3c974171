package write

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/internal/base/tagkind"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// asideMark is in the keys to which a feeder moves subjects whose keys are needed, as in KEY~ID.
const asideMark = "~"

// pinDefinitions must precede a change that gives a key to a subject. If it is the former key of
// another subject, the formulas and saved screens that name it get that subject's current key, so
// that they do not read the new company. An undo leaves them, since they still mean the same.
func (d *draft) pinDefinitions(key string) {
	if current, isFormer := d.next.CurrentKey(key); isFormer && d.strict {
		d.replaceKey(keyReplacement{from: key, to: current})
	}
}

// pinBeforeRename is pinDefinitions for a rename. In a swap, a definition is pinned to the
// temporary key of the subject that has stepped aside, and must follow it to its final key. That
// last step takes a former key too, or leaves a key that a feeder has made up.
func (d *draft) pinBeforeRename(r *protocol.Rename) {
	if !d.strict {
		return
	}
	holder, isFormer := d.next.CurrentKey(r.To)
	takesKey := isFormer && holder != r.From
	if takesKey {
		d.pinDefinitions(r.To)
	}
	if takesKey || strings.Contains(r.From, asideMark) {
		d.replaceKey(keyReplacement{from: r.From, to: strings.Clone(r.To)})
	}
}

// replaceKey replaces a key in all definitions. If none names it, the catalog keeps its version.
func (d *draft) replaceKey(r keyReplacement) {
	tables, changed := d.next.Catalog().CopyTables(), false
	for slot, t := range tables {
		if replaced := r.inTable(t); !sameDefinitions(replaced, t) {
			tables[slot], changed = replaced, true
			d.batch.PutTable(replaced)
		}
	}
	if changed {
		d.build.SetCatalog(model.NewCatalog(tables, d.index))
	}
}

// CheckNoKeyTaken is checkNoKeyTaken for the survey of a strict Remove of an import.
func (w *Writer) CheckNoKeyTaken(r *protocol.Remove) error {
	if r.Undo {
		return nil
	}
	return w.preview(func(d *draft) error { return d.checkNoKeyTaken(r.Import) })
}

// checkNoKeyTaken rejects deleting only the reports of an import that has given a former key to a
// new subject. That subject would stay, empty, and hide the renamed one. Shards may have different
// journals, so each is asked before the write enters the log.
func (d *draft) checkNoKeyTaken(id protocol.ImportID) error {
	if !d.preview && (!d.strict || d.next.Share() != nil) {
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
