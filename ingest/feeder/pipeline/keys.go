package pipeline

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/fault"
	"github.com/kamaitachi/kamaitachi/ingest/feeder/subjects"
	"github.com/kamaitachi/kamaitachi/internal/base/pause"
)

// Keys maps the subjects that rows name to their keys in the cluster. The zero value is for rows
// that have the keys themselves.
type Keys struct {
	// Referenced is the feed of Options.References; nil in a comparison of one feed.
	Referenced *Feed

	directory *subjects.Directory
	assigns   bool // the feed has the ID column, so its rows decide the keys
}

// Of returns the key of the subject that a converted row names.
func (k *Keys) Of(subject string) string {
	if k.directory == nil {
		return subject
	}
	return k.directory.Key(subject)
}

// Use runs a function during which no other feed renames this feed's subjects.
func (k *Keys) Use(ctx context.Context, use func() error) error {
	if k.directory == nil {
		return use()
	}
	return k.directory.Use(ctx, use)
}

// Moves returns a number that grows whenever an earlier result of Of may have become wrong.
func (k *Keys) Moves() int64 {
	if k.directory == nil {
		return 0
	}
	return k.directory.Moves()
}

// load loads the directory if necessary, and returns its Moves.
func (k *Keys) load(ctx context.Context) (moves int64, err error) {
	if k.directory == nil {
		return 0, nil
	}
	err = k.directory.Use(ctx, func() error {
		moves = k.directory.Moves()
		return nil
	})
	return moves, err
}

// SharedWith reports whether two feeds use one directory.
func (k *Keys) SharedWith(other *Feed) bool {
	return k.directory != nil && k.directory == other.Keys.directory
}

// Expire makes the feed read its directory again, as another feeder may have changed it.
func (k *Keys) Expire() {
	if k.directory != nil {
		k.directory.Expire()
	}
}

// Wanted receives when rows have referred to IDs that this feed has not returned. It is nil for a
// feed without an ID column.
func (k *Keys) Wanted() <-chan struct{} {
	if !k.assigns {
		return nil
	}
	return k.directory.Unknown()
}

// Await lets the referenced feed go first, so that new IDs are known. Before that feed has
// its first copy, no ID is known, and a copy would remove the reports of every subject.
func (k *Keys) Await(ctx context.Context) error {
	for other := k.Referenced; other != nil; {
		copied, failing, since := other.Record.Known().Compared != 0, other.Record.Status.Failing(), other.Health.busySince.Load()
		switch {
		case copied && (failing || since == nil || time.Since(*since) > SubjectsWait):
			return nil
		case !copied && other.Health.Blocker() != nil:
			return fault.Stopf("waiting for the first copy of the feed %s, which needs an operator", other.Name)
		case !copied && failing && since == nil:
			return fmt.Errorf("waiting for the first copy of the feed %s, which has failed", other.Name)
		}
		if err := pause.For(ctx, 10*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// readWanted reads a whole table of subjects, and returns the key of each ID; "" = it is gone.
func (k *Keys) readWanted(ctx context.Context, open func() (*Reader, error)) (map[string]string, error) {
	r, err := open()
	if err != nil {
		return nil, err
	}
	defer r.Close()
	wanted := map[string]string{}
	err = k.directory.Use(ctx, func() error {
		for id := range k.directory.IDs() {
			wanted[id] = ""
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	var rec dataset.Record
	for err = r.NextRow(); err == nil; err = r.NextRow() {
		if _, usable := r.convert(&r.Row, &rec); usable { // the copy reports bad rows
			if key := k.directory.WantedKey(&rec.Attributes.Subject); r.ordered || key > wanted[rec.Attributes.Key] { // as members.Merge
				wanted[rec.Attributes.Key] = key
			}
			k.directory.NoteName(rec.Attributes.Key, rec.Attributes.Name)
			noteDelisted(k.directory, &rec.Attributes, rec.Delisted)
		}
	}
	if err != io.EOF {
		return nil, err
	}
	return wanted, nil
}
