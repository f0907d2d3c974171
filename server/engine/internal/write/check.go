package write

import (
	"cmp"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Check returns why a new write would be refused at a root, or nil.
func Check(rt *model.Root, w *protocol.Write) error {
	if err := cmp.Or(checkFence(rt, w.Fence()), checkOwner(rt, w)); err != nil {
		return err
	}
	if w.Strict() {
		if err := checkFormerKeys(rt, w); err != nil {
			return err
		}
	}
	switch {
	case w.Put != nil:
		_, err := checkPut(rt.Catalog(), w.Put)
		return err
	case w.Delete != nil:
		_, err := checkDelete(rt.Catalog(), w.Delete)
		return err
	case w.Subjects != nil:
		return checkSubjects(rt, w.Subjects, w.Strict())
	case w.Tables != nil:
		grown, err := GrowCatalog(rt.Catalog(), w.Tables, rt.Applied()+1)
		if err != nil {
			return err
		}
		return cmp.Or(checkPlacements(rt, grown), checkZonesKnown(w.Tables))
	case w.Remove != nil:
		_, err := checkRemove(rt, w.Remove)
		return err
	case w.Rename != nil:
		return checkRename(rt, w.Rename)
	case w.Feed != nil:
		return admitFeed(rt, w.Feed)
	}
	return protocol.Errorf(protocol.CodeBadRequest, "empty write: no operation is set")
}

// putPlan is a checked Put: its table and the column of each value.
type putPlan struct {
	slot    int
	columns []int
	retired bool // one of the columns may be that of an indicator that was deleted
}

// checkPut checks a whole Put before any of it is applied.
func checkPut(c *model.Catalog, p *protocol.Put) (putPlan, error) {
	slot, err := c.Slot(p.Table)
	if err != nil {
		return putPlan{}, err
	}
	plan := putPlan{slot: slot}
	if plan.columns, err = model.PutColumns(c, slot, p.IDs); err != nil {
		return plan, err
	}
	if err := checkImport(p.Import, p.Source, p.Undoable); err != nil {
		return plan, err
	}
	plan.retired = len(p.IDs) == 0 && slices.ContainsFunc(c.Table(slot).Indicators, isRetired)
	if len(p.Reports) > protocol.MaxWriteRows {
		return plan, validate.BadRequest("%d reports in one write, at most %d are allowed", len(p.Reports), protocol.MaxWriteRows)
	}
	if p.Keep&^protocol.Merge != 0 {
		return plan, validate.BadRequest("keep: unknown bits in %d; this version supports the mask %d", p.Keep, protocol.Merge)
	}
	if err := validate.Instant("create_time", p.CreateTime); err != nil {
		return plan, err
	}
	before := &protocol.Report{}
	for i := range p.Reports {
		if err := checkReport(&p.Reports[i], before, c, &plan); err != nil {
			return plan, fmt.Errorf("report %d: %w", i, err)
		}
		before = &p.Reports[i]
	}
	return plan, nil
}

// checkImport checks what a write says of its import.
func checkImport(id protocol.ImportID, source string, undoable bool) error {
	switch {
	case source != "" && !id.Given():
		return validate.BadRequest("source %q requires an import ID", source)
	case undoable && !id.Given():
		return validate.BadRequest("undoable requires an import ID")
	}
	return checkText("source", source)
}

// checkReport checks a report of a Put behind another one, whose names are good.
func checkReport(r, before *protocol.Report, c *model.Catalog, plan *putPlan) error {
	if r.Subject == "" || r.Subject != before.Subject {
		if err := checkName("subject", r.Subject); err != nil {
			return err
		}
	}
	if err := validate.Instant("report_date", protocol.At(r.ReportDate)); err != nil {
		return err
	}
	if err := validate.Instant("declare_date", r.DeclareDate); err != nil {
		return err
	}
	if r.Type != "" && r.Type != before.Type {
		if err := checkName("report_type", r.Type); err != nil {
			return err
		}
	}
	if r.Period != "" && r.Period != before.Period {
		if err := checkName("period", r.Period); err != nil {
			return err
		}
	}
	if r.Year < 0 || r.Year > protocol.MaxYear {
		return validate.BadRequest("year: %d is outside 0 to %d", r.Year, protocol.MaxYear)
	}
	if len(r.Values) > len(plan.columns) {
		return validate.BadRequest("subject %q: %d values for %d indicators", r.Subject, len(r.Values), len(plan.columns))
	}
	indicators := c.Table(plan.slot).Indicators
	for i, v := range r.Values {
		if plan.retired && indicators[plan.columns[i]].Retired && !protocol.IsMissing(v) {
			return validate.BadRequest("subject %q: position %d belonged to deleted indicator %q; its value must be null",
				r.Subject, plan.columns[i], indicators[plan.columns[i]].ID)
		}
		if !protocol.Storable(v) {
			return validate.BadRequest("subject %q, indicator %q: %v cannot be stored", r.Subject, indicators[plan.columns[i]].ID, v)
		}
	}
	return nil
}

func isRetired(in protocol.Indicator) bool { return in.Retired }

func checkDelete(c *model.Catalog, d *protocol.Delete) (int, error) {
	if err := checkKeys(d.Subjects); err != nil {
		return 0, err
	}
	return c.Slot(d.Table)
}

// checkKeys checks the subjects that a delete names. They need not exist.
func checkKeys(keys []string) error {
	if len(keys) > protocol.MaxWriteRows {
		return validate.BadRequest("%d deletes in one write, at most %d are allowed", len(keys), protocol.MaxWriteRows)
	}
	for i, key := range keys {
		if !utf8.ValidString(key) {
			return fmt.Errorf("subject %d: %w", i, refused("subject", key, protocol.ErrNotUTF8))
		}
	}
	return nil
}

func checkSubjects(rt *model.Root, p *protocol.PutSubjects, strict bool) error {
	if len(p.Subjects) > protocol.MaxWriteRows {
		return validate.BadRequest("%d subjects in one write, at most %d are allowed", len(p.Subjects), protocol.MaxWriteRows)
	}
	if err := checkImport(p.Import, p.Source, false); err != nil {
		return err
	}
	for i := range p.Subjects {
		if err := checkUpdate(&p.Subjects[i]); err != nil {
			return fmt.Errorf("subject %d: %w", i, err)
		}
	}
	if err := checkExpected(rt, p); err != nil {
		return err
	}
	if err := checkVersions(rt, p); err != nil {
		return err
	}
	return checkTags(rt, p, strict)
}

func checkUpdate(u *protocol.SubjectUpdate) error {
	if err := checkName("subject", u.Key); err != nil {
		return err
	}
	if u.Set&^protocol.AllSubjectFields != 0 {
		return validate.BadRequest("subject %q: unknown attributes %#x", u.Key, u.Set)
	}
	if u.TopicMode != protocol.ReplaceTopics {
		// A node resolves the mode of a PutSubjects before this check, so no log has one.
		return validate.BadRequest("subject %q: only PUT_SUBJECTS can add topics", u.Key)
	}
	for _, t := range []struct{ what, text string }{
		{"name", u.Name}, {"status", u.Status}, {"listing_date", u.ListingDate}, {"category", u.Category},
	} {
		if err := checkText(t.what, t.text); err != nil {
			return err
		}
	}
	if err := validate.Instant("effective", u.Effective); err != nil {
		return err
	}
	if u.FiscalYearEnd > 12 {
		return validate.BadRequest("subject %q: fiscal_year_end: %d is not a month from 1 to 12", u.Key, u.FiscalYearEnd)
	}
	if len(u.Topics) > protocol.MaxTopics || len(u.Tags) > protocol.MaxTags {
		return validate.BadRequest("subject %q: %d topics and %d tags, at most %d and %d are allowed", u.Key,
			len(u.Topics), len(u.Tags), protocol.MaxTopics, protocol.MaxTags)
	}
	for _, topic := range u.Topics {
		if err := checkListed("topic", topic, protocol.CheckName); err != nil {
			return err
		}
	}
	for _, tag := range u.Tags {
		if err := checkName("tag kind", tag.Kind); err != nil && !hidden.IsTag(tag) {
			return err
		}
		if hidden.IsTag(tag) && u.Effective.Given {
			return validate.BadRequest("subject %q: the tag %q applies to all dates; write it without an effective day", u.Key, tag.Kind)
		}
		if err := checkListed("tag text", tag.Text, protocol.CheckText); err != nil {
			return err
		}
	}
	return nil
}

// checkName checks a name that lists and keys are made of.
func checkName(what, name string) error { return refused(what, name, protocol.CheckName(name)) }

// checkText checks a text that is shown and not looked up.
func checkText(what, text string) error { return refused(what, text, protocol.CheckText(text)) }

// checkListed checks a topic or tag text, which CSV writes with ';' between several.
func checkListed(what, text string, check func(string) error) error {
	return refused(what, text, protocol.CheckListed(text, check))
}

// maxQuoted bounds how much of a refused text an error repeats.
const maxQuoted = 80

// refused returns an error that says what was refused and why; nil stays nil.
func refused(what, text string, why error) error {
	if why == nil {
		return nil
	}
	if len(text) > maxQuoted {
		text = text[:maxQuoted] + "..."
	}
	return validate.BadRequest("%s %q: %v", what, text, why)
}
