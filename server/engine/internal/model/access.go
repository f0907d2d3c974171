package model

import (
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// Version returns the log index of the last change.
func (c *Catalog) Version() uint64 { return c.version }

// Shape returns the columns that the rows have.
func (c *Chunk) Shape() *series.Shape { return c.shape }

// Version returns the log index at which one of its series last changed.
func (c *Chunk) Version() uint64 { return c.changed }

// AllSubjects returns every subject, in key order. A universe has only VisibleSubjects.
func (r *Root) AllSubjects() Members { return r.all }

// Applied returns the log index.
func (r *Root) Applied() uint64 { return r.applied }

// Catalog returns the table definitions.
func (r *Root) Catalog() *Catalog { return r.catalog }

// DayAdvanced reports whether attributes have changed with the date since the last write.
func (r *Root) DayAdvanced() bool { return r.turned }

// Draft returns a number that increases with every change of the data.
func (r *Root) Draft() uint64 { return r.draft }

// Epoch returns a random number that changes whenever a store is loaded.
func (r *Root) Epoch() uint64 { return r.epoch }

// Imports returns the remembered imports, oldest first.
func (r *Root) Imports() []*protocol.Import { return r.imports }

// NextChange returns when the next dated attribute takes effect, or series.Latest.
func (r *Root) NextChange() int64 { return r.change }

// Periods returns the periods by number.
func (r *Root) Periods() []string { return r.periods }

// SubjectLimit returns a bound that the numbers of all subjects are below, removed ones included.
func (r *Root) SubjectLimit() uint32 { return r.count }

// Today returns a time at which the subjects have their current attributes.
func (r *Root) Today() int64 { return r.today }

// Types returns the report types by number.
func (r *Root) Types() []string { return r.types }

// StepVersion returns the draft that last changed an attribute on which the steps of functions over
// time depend: a fiscal year end or a listing date.
func (r *Root) StepVersion() uint64 { return r.stepEdit }

// Changes returns how often a series has been set since loading.
func (t *Table) Changes() uint64 { return t.changes }

// ColumnBytes returns the heap size of the chunks.
func (t *Table) ColumnBytes() int { return t.columns }

// ReportCount returns the number of reports.
func (t *Table) ReportCount() int { return t.reports }

// SeriesCount returns the number of subjects with reports.
func (t *Table) SeriesCount() int { return t.series }

// ValueCount returns the number of values that are not missing.
func (t *Table) ValueCount() int { return t.values }

// States returns the initial attributes, followed by those after each version.
func (t *Timeline) States() []*protocol.Subject { return t.states }

// Versions returns the dated versions, oldest first.
func (t *Timeline) Versions() []protocol.SubjectVersion { return t.versions }
