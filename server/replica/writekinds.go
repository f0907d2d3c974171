package replica

import (
	"cmp"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/language"
	"github.com/kamaitachi/kamaitachi/internal/base/syntax"
	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Write levels are stored and sent to other nodes, so a number never changes its meaning.
const (
	// BaseLevel is the level of all writes that the previous release can apply. Every member must
	// support it (base.go), so these writes wait for no member.
	BaseLevel = upgradehold.PreviousLevel
	// maxLevel is the level of this release, which is BaseLevel or one more.
	maxLevel = BaseLevel
)

// isNewKind reports whether the previous release cannot apply a write, or would apply it
// differently. It is called for every write, so it must be cheap.
func isNewKind(w *protocol.Write) bool {
	return w.Tables != nil && hasNewFormula(w.Tables.Tables)
}

// hasNewFormula reports whether the previous release would reject a formula of some tables. If that
// depends on formulas of earlier writes, Engine.Divide asks for the level.
func hasNewFormula(tables []protocol.Table) bool {
	var all syntax.Formulas
	var added []*syntax.Formula
	for _, t := range tables {
		for _, f := range t.Formulas {
			added = append(added, all.Add(t.Name, t.Number, f.ID, f.Expression))
		}
	}
	return slices.ContainsFunc(added, func(f *syntax.Formula) bool { return f.Level() == language.New })
}

// Release says which writes a program can apply. The zero value is this program; tests imitate
// others.
type Release struct {
	// Level is the highest write level. Default: that of this program.
	Level uint64
	// IsNewKind reports whether a write needs that level. Default: what this release adds.
	IsNewKind func(w *protocol.Write) bool
}

// MaxLevel returns the highest level that the program can apply.
func (r Release) MaxLevel() uint64 { return cmp.Or(r.Level, maxLevel) }

// WriteLevel returns the level that a node needs to apply w. It is at least BaseLevel.
func (r Release) WriteLevel(w *protocol.Write) uint64 {
	isNew := r.IsNewKind
	if isNew == nil {
		isNew = isNewKind
	}
	if isNew(w) {
		return r.MaxLevel()
	}
	return max(BaseLevel, w.Level)
}

// StoredLevel returns the level that a node needs for a store with these tables. A new kind of
// write whose data do not show in the catalog must be detected here too.
func (r Release) StoredLevel(tables []protocol.Table) uint64 {
	return r.WriteLevel(&protocol.Write{Tables: &protocol.PutTables{Tables: tables}})
}
