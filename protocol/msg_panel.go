package protocol

import (
	"slices"
	"strings"
)

// FeaturePanel is the feature of HELLO for PANEL.
const FeaturePanel = "panel"

// Limits of panels.
const (
	MaxPanelRows = 1_000_000 // of an as-of join
	MaxPanelDays = 100_000
	MaxBatchRows = 1 << 16 // of a PanelBatch
)

var (
	panelLayout      = layoutOf[Panel]()
	panelBatchLayout = layoutOf[PanelBatch]()
)

// Panel requests the columns of a screen for all its matches on many days
// (docs/reference/queries.md#panels). The response is one or more PanelBatch of one log index,
// ordered by time and then by subject.
//
// The days are those between From and To on which the table has reports, each at its last second,
// unless Dates lists others. With RowSubjects and RowTimes it is an as-of join: the response has
// exactly those rows, in their order, and a row that the screen does not match has missing values.
type Panel struct {
	Screen      `wire:"screen"` // without At, Sort, TopPer, Offset and Limit
	From        Instant         `wire:"from"`                   // absent = the table's first day
	To          Instant         `wire:"to"`                     // absent = its last day
	Dates       []int64         `wire:"dates,max=MaxPanelDays"` // ascending
	Known       Knowledge       `wire:"known"`                  // KnownUnsaid = KnownAtDate, or KnownByDay if KnownAt is given
	Lag         int             `wire:"lag"`                    // as in a Backtest
	RowSubjects []string        `wire:"row_subjects,max=MaxPanelRows"`
	RowTimes    []int64         `wire:"row_times,max=MaxPanelRows"` // At of each row
	// TotalRows announces the rows of a join that takes several frames. The SDK sets it.
	TotalRows int `wire:"total_rows"`
}

// PanelBatch is consecutive rows of a panel, by column. Every batch has all columns, even without
// rows.
type PanelBatch struct {
	Applied  uint64
	More     bool          `wire:"more"`                          // another batch follows
	Done     int           `wire:"done"`                          // days, or rows of a join, that are complete with this batch
	Total    int           `wire:"total"`                         // Done of the last batch
	Keys     []string      `wire:"keys,max=MaxBatchRows"`         // the subjects of this batch, each once
	Subjects []uint32      `wire:"subjects,raw,max=MaxBatchRows"` // by row: an index of Keys
	Times    []int64       `wire:"times,raw,max=MaxBatchRows"`    // by row: At of its screen
	Columns  []PanelValues `wire:"columns,max=MaxIndicators"`
	Notices  []Notice      `wire:"notices,max=MaxNotices"` // if requested: all in the last batch, and delays also in the first
}

// PanelValues is a column of a PanelBatch. Its fields are those of ScreenValues.
type PanelValues struct {
	Name    string    `wire:"name"`
	Type    ValueType `wire:"type"`
	Numbers []float64 `wire:"numbers,raw,max=MaxBatchRows"`
	Texts   []string  `wire:"texts,max=MaxBatchRows"`
	Sets    []TextSet `wire:"sets,max=MaxBatchRows"`
}

// AppendTo appends the message.
func (p *Panel) AppendTo(dst []byte) []byte { return panelLayout.appendTo(dst, p) }

// Decode reads the message.
func (p *Panel) Decode(payload []byte) error { return panelLayout.decodeMessage(payload, p) }

// AppendTo appends the message.
func (p *PanelBatch) AppendTo(dst []byte) []byte { return panelBatchLayout.appendTo(dst, p) }

// Decode reads the message, which owns what it holds. It reuses the memory of the slices.
func (p *PanelBatch) Decode(payload []byte) error {
	if err := panelBatchLayout.decodeMessage(payload, p); err != nil {
		return err
	}
	// Copying the whole payload first, as other responses do, would copy the numbers twice.
	ownTexts(p.Keys)
	for i := range p.Columns {
		c := &p.Columns[i]
		c.Name = strings.Clone(c.Name)
		ownTexts(c.Texts)
		for _, set := range c.Sets {
			ownTexts(set.Texts)
		}
	}
	if len(p.Notices) > 0 {
		var own PanelBatch
		if err := panelBatchLayout.decodeMessage((&PanelBatch{Notices: p.Notices}).AppendTo(nil), &own); err != nil {
			return err
		}
		p.Notices = own.Notices
	}
	return p.check()
}

// ownTexts replaces borrowed texts by copies in one allocation.
func ownTexts(texts []string) {
	all := strings.Join(texts, "")
	if len(texts) == 1 { // Join has not copied it
		all = strings.Clone(all)
	}
	for i, text := range texts {
		texts[i], all = all[:len(text)], all[len(text):]
	}
}

// check returns an error unless each row has a key, a time, and a value in every column.
func (p *PanelBatch) check() error {
	rows := len(p.Subjects)
	if len(p.Times) != rows {
		return Errorf(CodeProtocol, "PanelBatch: %d times for %d rows", len(p.Times), rows)
	}
	if rows > 0 && uint64(slices.Max(p.Subjects)) >= uint64(len(p.Keys)) {
		return Errorf(CodeProtocol, "PanelBatch: subject %d is not among the %d keys", slices.Max(p.Subjects), len(p.Keys))
	}
	for i := range p.Columns {
		c := &p.Columns[i]
		values := len(c.Numbers)
		switch c.Type {
		case ValueText:
			values = len(c.Texts)
		case ValueSet:
			values = len(c.Sets)
		}
		if c.Type > ValueCondition || values != rows || len(c.Numbers)+len(c.Texts)+len(c.Sets) != rows {
			return Errorf(CodeProtocol, "PanelBatch: column %.80q does not have one value of type %d for each of %d rows", c.Name, c.Type, rows)
		}
	}
	return nil
}
