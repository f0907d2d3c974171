package record

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/quotes"
	"github.com/kamaitachi/kamaitachi/ingest/formats/sqldb"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Definition says which rows a feed reads, and how. The cluster stores its text as the feed's
// source, so that verify and drop need only the name.
type Definition struct {
	Database  *sqldb.Database
	From      string
	Map       string            // a built-in mapping or an absolute path
	Words     map[string]string // the options of the importer, with the query
	Watermark string
	Alias     string // pairs NEW=OLD between commas: the column NEW is read as if it were named OLD
	Slot      string // of the slot and the publication; "" = not replicated, or not chosen yet
	MaxErrors int    // bad rows that a copy, and the changes of a process, may skip; -1 = any

	// Only a configuration file sets the rest.
	Source     string // the name of its database there
	ID         string // the column with the source's ID of each subject: see subjects.Directory
	References string // the feed whose IDs the subject column has
	Tags       string // the columns that become tags, between commas
	DatedBy    string // ByCommit, or "" = the rows have their dates
	Backfill   bool   // With DatedBy, the values of the first copy also count for all earlier days.
	StopOn     string // A value in this column marks its row as an UnadjustedAction.

	Members    bool // the rows are memberships in topics and tags
	MemberDays dataset.MemberDays

	Quotes quotes.Options

	HideMissing bool // with ID: subjects are hidden while the source lacks their IDs
}

// ByCommit dates the values of a source that has no date column.
const ByCommit = "commit"

// Beginning is the date of the reports that extend the first copy into the past.
const Beginning = feedstate.Beginning

// ReadMapping returns the mapping of Map and Words.
func (d *Definition) ReadMapping() (*dataset.Mapping, error) {
	if d.Members {
		return dataset.ReadMembersMapping(d.Map, d.Words, d.MemberDays)
	}
	words := map[string]string{}
	if maps.Copy(words, d.Words); d.DatedBy != "" {
		words["date"] = "=" + times.Format(Beginning)
		words[dataset.SkipEmptyWord] = "false" // an empty report ends the values of earlier days
	}
	return dataset.ReadMapping(d.Map, words)
}

// DropIdleSkipEmpty removes the word skip-empty where it has no effect. All feeds of a source may
// inherit it, and a changed word would make them copy again.
func (d *Definition) DropIdleSkipEmpty() {
	if d.DatedBy != "" || d.ID != "" || d.Members || d.Map == "" && d.Words[dataset.SkipEmptyWord] == "false" {
		delete(d.Words, dataset.SkipEmptyWord)
	}
}

const maxErrorsOption = "max-errors"

const membersOption = "members"

// BackfillKey is the name of Definition.Backfill.
const BackfillKey = "backfill"

// StopOnKey is the name of Definition.StopOn.
const StopOnKey = "stop-on"

// UnadjustedAction is the indicator that is 1 on the ex-date of a corporate action which no split
// ratio describes. The library of formulas knows it by this name.
const UnadjustedAction = "unadjusted_action"

// HideMissingKey is the name of Definition.HideMissing.
const HideMissingKey = "hide-missing"

// fields returns the text options that are not words of the importer.
func (d *Definition) fields() map[string]*string {
	fields := map[string]*string{"from": &d.From, "map": &d.Map, "watermark": &d.Watermark, "slot": &d.Slot,
		"source": &d.Source, "id": &d.ID, "references": &d.References, "tags": &d.Tags, "dated-by": &d.DatedBy, "alias": &d.Alias,
		StopOnKey: &d.StopOn}
	maps.Copy(fields, d.MemberDays.Options())
	maps.Copy(fields, d.Quotes.Keys())
	return fields
}

// switches returns the options that are stored only if they are true.
func (d *Definition) switches() map[string]*bool {
	return map[string]*bool{membersOption: &d.Members, HideMissingKey: &d.HideMissing, BackfillKey: &d.Backfill}
}

// String returns the definition as arguments of the command, without the password.
func (d *Definition) String() string {
	options := map[string]string{}
	maps.Copy(options, d.Words)
	for name, value := range d.fields() {
		if *value != "" {
			options[name] = *value
		}
	}
	if d.MaxErrors != 0 {
		options[maxErrorsOption] = strconv.Itoa(d.MaxErrors)
	}
	for name, value := range d.switches() {
		if *value {
			options[name] = "true"
		}
	}
	text := quoted(d.Database.String())
	for _, name := range slices.Sorted(maps.Keys(options)) {
		text += " -" + name + " " + quoted(options[name])
	}
	return text
}

func quoted(text string) string {
	if q := strconv.Quote(text); text == "" || q[1:len(q)-1] != text || strings.ContainsFunc(text, unicode.IsSpace) {
		return q
	}
	return text
}

// ErrDefinition means that the source of a stored feed cannot be used.
var ErrDefinition = errors.New("the stored source is not one that kamaitachi feed wrote")

// ParseDefinition reads what String returned.
func ParseDefinition(text string) (*Definition, error) {
	var args []string
	for text != "" {
		arg, rest, _ := strings.Cut(text, " ")
		if q, err := strconv.QuotedPrefix(text); err == nil && text[0] == '"' {
			arg, _ = strconv.Unquote(q) // QuotedPrefix has checked it
			rest = strings.TrimPrefix(text[len(q):], " ")
		}
		args, text = append(args, arg), rest
	}
	if len(args)%2 == 0 {
		return nil, ErrDefinition
	}
	db, err := sqldb.Parse(args[0])
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDefinition, err)
	}
	d := &Definition{Database: db, Words: map[string]string{}}
	for option := range slices.Chunk(args[1:], 2) {
		name := strings.TrimPrefix(option[0], "-")
		if field := d.fields()[name]; field != nil {
			*field = option[1]
		} else if on := d.switches()[name]; on != nil {
			*on = true
		} else if name != maxErrorsOption {
			d.Words[name] = option[1]
		} else if d.MaxErrors, err = strconv.Atoi(option[1]); err != nil {
			return nil, ErrDefinition
		}
	}
	return d, nil
}

// Validate returns why the definition cannot be stored.
func (d *Definition) Validate() error {
	const room = len(" -slot ") + maxSlotName + len(" -max-errors -9223372036854775808")
	fixed := *d
	fixed.Slot, fixed.MaxErrors = "", 0
	if size := len(fixed.String()); size+room > protocol.MaxTextLen {
		return fmt.Errorf("the URL, query and options have %d bytes, and at most %d are stored; put the query in a view or in "+
			"the [file] section of a mapping", size, protocol.MaxTextLen-room)
	}
	if d.Slot != "" && !ValidSlot(d.Slot) {
		return fmt.Errorf("-slot %q: expected up to %d lowercase letters, digits and underscores", d.Slot, maxSlotName)
	}
	return nil
}
