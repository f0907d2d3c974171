package write

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/crashpoint"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/store"
)

// subjectNumber returns the number of a subject, which comes to exist if it does not
// (docs/internals/spec/semantics.md, rule 22).
func (d *draft) subjectNumber(key string) uint32 {
	if n, ok := d.next.Find(key); ok {
		return n
	}
	s := protocol.NewSubject(strings.Clone(key))
	return d.addSubject(&s)
}

func (d *draft) addSubject(s *protocol.Subject, versions ...protocol.SubjectVersion) uint32 {
	d.storeSubject(s, versions)
	n := d.build.AddSubject(s, versions)
	d.giveNumber(n, s.Key)
	return n
}

// setSubject puts a subject, as it is from the beginning, and its dated versions into the next root
// and the batch; both are the draft's from then on.
func (d *draft) setSubject(n uint32, s *protocol.Subject, versions []protocol.SubjectVersion) {
	d.storeSubject(s, versions)
	d.build.SetSubject(n, s, versions)
}

func (d *draft) storeSubject(s *protocol.Subject, versions []protocol.SubjectVersion) {
	d.batch.PutSubject(s, versions...)
	if len(versions) > 0 {
		crashpoint.At(crashpoint.VersionsStaged)
	}
}

func (d *draft) putSubjects(p *protocol.PutSubjects) error {
	if epoch := p.Renumbers(); epoch != 0 {
		d.renumber(epoch)
		return nil
	}
	if err := checkSubjects(d.next, p, d.strict); err != nil {
		return err
	}
	notes := d.importerOf(p.Import, noTable, p.Source, true, d.w.time)
	for i := range p.Subjects {
		u := p.Subjects[i]
		n, ok := d.next.Find(u.Key)
		base, versions := (*protocol.Subject)(nil), []protocol.SubjectVersion(nil)
		if ok {
			base, versions = d.next.Attributes(n)
		} else {
			s := protocol.NewSubject(strings.Clone(u.Key))
			base = &s
			notes.keepSubject(u.Key, &store.SubjectStep{Created: true})
			notes.takeKey(u.Key)
		}
		before := store.Attributes{Subject: *base, Versions: versions}
		if u.Effective.Given {
			versions = withUpdate(versions, u, p.DatedFields())
			u.Set &^= p.DatedFields() // the rest has no versions
		}
		s := applyUpdate(*base, u, d.strict)
		notes.keepAttributes(before, store.Attributes{Subject: s, Versions: versions}, u.Effective)
		switch {
		case !ok:
			d.addSubject(&s, versions...)
		case u.Effective.Given || !model.SameSubject(&s, base):
			d.setSubject(n, &s, versions)
		}
	}
	return nil
}

// withUpdate returns versions with those attributes of a dated update that are among dated.
func withUpdate(versions []protocol.SubjectVersion, u protocol.SubjectUpdate, dated protocol.SubjectField) []protocol.SubjectVersion {
	if u.Set != 0 && u.Set&dated == 0 {
		return versions // an empty Set would remove the version of the day
	}
	u.Set &= dated
	return model.WithVersion(versions, &u)
}

// renumber gives all subjects new numbers, in the order of their keys: that of the chunks is
// another one on each node.
func (d *draft) renumber(epoch uint64) {
	var live []uint32
	for n := range d.next.SubjectLimit() {
		if d.next.Subject(n) != nil {
			live = append(live, n)
		}
	}
	slices.SortFunc(live, func(a, b uint32) int { return strings.Compare(d.next.Key(a), d.next.Key(b)) })
	d.batch.DeleteNumbers()
	d.build.ResetNumbers(epoch)
	for _, n := range live {
		d.giveNumber(n, d.next.Key(n))
	}
	d.everything = true // answers tell numbers
}

// putNumbering notes in the batch which numbers were given.
func (d *draft) putNumbering() {
	if epoch := d.next.NumberEpoch(); epoch != 0 {
		d.batch.PutNumbering(store.Numbering{Epoch: epoch, Next: uint32(d.next.NumberCount())}, d.next.Applied())
	}
}

// giveNumber assigns the next client number to a subject, if there are numbers left.
func (d *draft) giveNumber(n uint32, key string) {
	if d.next.NumberEpoch() != 0 && d.next.NumberCount() < store.MaxNumbers {
		d.batch.PutNumber(key, d.build.AssignNumber(n))
	}
}
