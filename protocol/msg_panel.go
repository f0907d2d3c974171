package protocol

import (
	"slices"
	"strings"
)

// FeaturePanel is the feature of HELLO for PANEL.
const FeaturePanel = "panel"

// These are the limits of panels.
const (
	// MaxPanelRows is the maximum number of rows of an as-of join.
	MaxPanelRows = 1_000_000
	// MaxPanelDays is the maximum number of days of a panel.
	MaxPanelDays = 100_000
	// MaxBatchRows is the maximum number of rows of a PanelBatch.
	MaxBatchRows = 1 << 16
)

var (
	panelLayout      = layoutOf[Panel]()
	panelBatchLayout = layoutOf[PanelBatch]()
)

// Panel requests the columns of a screen for all its matches on many days
// (docs/reference/queries.md#panels). The response is a sequence of PanelBatch messages, which all
// show the same applied index. The rows are ordered by time, and then by subject.
//
// By default, the screen runs at the last second of each day between From and To on which the table
// has reports. Dates lists other times instead.
//
// With RowSubjects and RowTimes, the panel is an as-of join. The response then has exactly these
// rows, in their order, and a row that the screen does not match has missing values.
type Panel struct {
	// Screen must leave At, Sort, TopPer, Offset and Limit unset.
	Screen `wire:"screen"`
	// From and To default to the first and the last day of the table.
	From Instant `wire:"from"`
	To   Instant `wire:"to"`
	// Dates must be in ascending order.
	Dates []int64 `wire:"dates,max=MaxPanelDays"`
	// Known and Lag mean the same as in a Backtest, but Known is optional. It defaults to
	// KnownByDay if KnownAt is given, and otherwise to KnownAtDate.
	Known Knowledge `wire:"known"`
	Lag   int       `wire:"lag"`
	// RowSubjects and RowTimes hold the subject and the time At of each row of an as-of join.
	RowSubjects []string `wire:"row_subjects,max=MaxPanelRows"`
	RowTimes    []int64  `wire:"row_times,max=MaxPanelRows"`
	// TotalRows is the total number of rows of a join that is sent in several frames. The SDK sets
	// it.
	TotalRows int `wire:"total_rows"`
}

// PanelBatch holds consecutive rows of a panel, stored by column. Every batch has all columns, even
// if it has no rows.
type PanelBatch struct {
	Applied uint64
	// Stale says why and since when the data may be out of date. The SDK sets it from the header of
	// the response.
	Stale Staleness
	// More is true if another batch follows.
	More bool `wire:"more"`
	// Done is the number of days, or of rows of a join, that are complete with this batch.
	Done int `wire:"done"`
	// Total is the value that Done will have in the last batch.
	Total int `wire:"total"`
	// Keys lists each subject of this batch once.
	Keys []string `wire:"keys,max=MaxBatchRows"`
	// Subjects holds the subject of each row, as an index into Keys.
	Subjects []uint32 `wire:"subjects,raw,max=MaxBatchRows"`
	// Times holds the time At of each row.
	Times   []int64       `wire:"times,raw,max=MaxBatchRows"`
	Columns []PanelValues `wire:"columns,max=MaxIndicators"`
	// Notices is set only if the request asks for notices. The last batch has all notices. Notices
	// about delayed data are also in the first batch.
	Notices []Notice `wire:"notices,max=MaxNotices"`
	// Renamed has all former keys that the request lists, in byte order, in every batch. The rows
	// of a join keep the requested keys, and those of any other panel have the current keys.
	Renamed []Renamed `wire:"renamed,max=maxList,feature=former_keys"`
}

// PanelValues is a column of a PanelBatch. Its fields mean the same as in ScreenValues.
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

// Decode decodes the message from payload, and keeps no reference to payload. It reuses the memory
// of the slices.
func (p *PanelBatch) Decode(payload []byte) error {
	if err := panelBatchLayout.decodeMessage(payload, p); err != nil {
		return err
	}
	// Other responses copy the whole payload before decoding, which would copy the numbers twice.
	// Here only the strings are copied, after decoding.
	cloneTexts(p.Keys)
	for i := range p.Columns {
		c := &p.Columns[i]
		c.Name = strings.Clone(c.Name)
		cloneTexts(c.Texts)
		for _, set := range c.Sets {
			cloneTexts(set.Texts)
		}
	}
	if len(p.Notices)+len(p.Renamed) > 0 {
		// Encoding these lists and decoding them again copies all their strings.
		var own PanelBatch
		if err := panelBatchLayout.decodeMessage((&PanelBatch{Notices: p.Notices, Renamed: p.Renamed}).AppendTo(nil), &own); err != nil {
			return err
		}
		p.Notices, p.Renamed = own.Notices, own.Renamed
	}
	return p.check()
}

// cloneTexts replaces each string with a copy. All copies share one allocation.
func cloneTexts(texts []string) {
	all := strings.Join(texts, "")
	// strings.Join returns a single string without copying it.
	if len(texts) == 1 {
		all = strings.Clone(all)
	}
	for i, text := range texts {
		texts[i] = all[:len(text)]
		all = all[len(text):]
	}
}

// check returns an error unless each row has a key, a time, and a value in every column.
func (p *PanelBatch) check() error {
	rows := len(p.Subjects)
	if len(p.Times) != rows {
		return Errorf(CodeProtocol, "PanelBatch: %d times for %d rows", len(p.Times), rows)
	}
	if rows > 0 && uint64(slices.Max(p.Subjects)) >= uint64(len(p.Keys)) {
		return Errorf(CodeProtocol,
			"PanelBatch: subject %d is not among the %d keys", slices.Max(p.Subjects), len(p.Keys))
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
			return Errorf(CodeProtocol,
				"PanelBatch: column %.80q does not have one value of type %d for each of %d rows", c.Name, c.Type, rows)
		}
	}
	return nil
}
