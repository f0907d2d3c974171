package importer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/internal/base/keycode"
	"github.com/kamaitachi/kamaitachi/internal/base/shellword"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// probedKeys is the number of keys that are looked up one by one, so that a small update of stored
// subjects need not list all subjects.
const probedKeys = 4

// Keys finds the new subject keys that are probably another spelling of a stored key, or of an
// earlier key of the import. All tables share their subjects, so all subjects count. The zero value
// knows no stored subjects.
type Keys struct {
	// Subjects lists the stored subjects.
	Subjects Lister
	// Table is the table of the reports; "" = it does not exist yet.
	Table string
	// Reused lists the former keys that new companies have taken. Other former keys are rejected.
	Reused []string

	renamed     map[string]string // It has the current keys of stored subjects, by their former keys.
	known       map[string]knownKey
	spellings   map[string][]string // It has the keys by foldedKey, once all subjects are listed.
	probes      int
	listedTable bool
}

type knownKey struct {
	isNew    bool
	inTable  bool   // The subject is known to have or to get reports in the table.
	currency string // It is the text of the stored currency tag.
	// statistic is what a new key is named like. A file by date asks for it in every row.
	statistic dataset.Statistic
}

// foldedKey returns a key without what spreadsheets and keyboards change: the leading zeros of its
// numeric code, its letter case, its width and its Unicode form.
func foldedKey(key string) string {
	return keycode.Unpad(dataset.Spelling(key))
}

// Admit returns ErrAmbiguous if a key that is not stored resembles another, or is a former key.
// hasReport says that the row writes to the table, and does not only describe its subject.
func (k *Keys) Admit(ctx context.Context, key string, hasReport bool) error {
	_, err := k.admit(ctx, key, hasReport)
	return err
}

// admit is Admit, and also returns what is known of the key.
func (k *Keys) admit(ctx context.Context, key string, hasReport bool) (knownKey, error) {
	known, ok, err := k.find(ctx, key)
	if err != nil || ok && (known.inTable || !hasReport) {
		return known, err
	}
	if current, isFormer := k.renamed[key]; !ok && isFormer && !slices.Contains(k.Reused, key) {
		return known, ambiguous("the subject %q was renamed to %q; use that key, or translate it with -keys; if a new company has taken "+
			"the key, add -reuse-keys %s", key, current, shellword.Quote(key))
	}
	key = strings.Clone(key)
	known.inTable = hasReport
	if !ok {
		known.isNew, known.statistic = true, dataset.StatisticOf(labelOf(key))
	}
	if k.spellings != nil {
		folded := foldedKey(key)
		if err := k.checkTwins(ctx, key, known, k.spellings[folded]); err != nil {
			return known, err
		}
		if !ok {
			k.spellings[folded] = append(k.spellings[folded], key)
		}
	}
	k.known[key] = known
	return known, nil
}

// checkTwins compares a key with the keys that have its foldedKey. Two stored keys never conflict.
func (k *Keys) checkTwins(ctx context.Context, key string, own knownKey, twins []string) error {
	if own.isNew && own.inTable && len(twins) > 0 {
		if err := k.listTable(ctx); err != nil {
			return err
		}
	}
	var conflict error
	for _, other := range twins {
		twin := k.known[other]
		shareTable := own.inTable && twin.inTable
		switch {
		case other == key || !own.isNew && !twin.isNew:
		case shareTable && !own.isNew:
			return k.twinError(other, key)
		case shareTable: // This twin has the width that the remedy must name.
			return k.twinError(key, other)
		case conflict == nil && !ofTwoMarkets(key, other):
			conflict = k.twinError(key, other)
		}
	}
	return conflict
}

// ofTwoMarkets reports whether two keys differ only in the widths of their codes, and both codes
// have leading zeros. Then neither has lost its zeros: 00700 is in Hong Kong, 000700 in Shenzhen.
// A prefix or suffix names the market, so 0700.HK and 00700.HK are one company.
func ofTwoMarkets(key, other string) bool {
	short := keycode.Unpad(key)
	from, to := keycode.Bounds(short)
	return to-from == len(short) && short == keycode.Unpad(other) && short != key && short != other
}

// listTable notes once which stored subjects have reports in the table.
func (k *Keys) listTable(ctx context.Context) error {
	if k.Table == "" || k.listedTable {
		return nil
	}
	k.listedTable = true
	q := protocol.ListSubjects{Table: k.Table, MinReports: 1}
	return k.Subjects.Each(ctx, q, func(s *protocol.Subject, _ []protocol.SubjectVersion) {
		known := k.known[s.Key]
		known.inTable = true
		k.known[strings.Clone(s.Key)] = known
	})
}

func (k *Keys) twinError(key, other string) error {
	const distinct = "if they are different subjects, add -pad 0"
	twin := fmt.Sprintf("the stored subject %q", other)
	if k.known[other].isNew {
		twin = fmt.Sprintf("%q in an earlier row", other)
	}
	from, to := keycode.Bounds(key)
	otherFrom, otherTo := keycode.Bounds(other)
	width := max(to-from, otherTo-otherFrom)
	switch {
	case keycode.Pad(key, width) != keycode.Pad(other, width):
		return ambiguous("the new subject %q differs from %s only in letter case, width, Unicode form or leading zeros; if they are the "+
			"same, use one spelling, or translate it with -keys; %s", key, twin, distinct)
	case len(key) > len(other) && !k.known[other].isNew:
		return ambiguous("the new subject %q differs from %s only in leading zeros; if they are the same, give the stored subject its "+
			"zeros with kamaitachi subject rename; %s", key, twin, distinct)
	}
	return ambiguous("the new subject %q differs from %s only in leading zeros; if they are the same, add -pad %d; %s", key, twin, width, distinct)
}

// find looks a key up. If it is unknown, all subjects have been listed.
func (k *Keys) find(ctx context.Context, key string) (_ knownKey, ok bool, err error) {
	known, ok := k.known[key]
	if ok || k.spellings != nil {
		return known, ok, nil
	}
	if k.known == nil {
		k.known, k.renamed = map[string]knownKey{}, map[string]string{}
	}
	k.probes++
	if k.Subjects != nil && k.probes <= probedKeys {
		err = k.Subjects.EachOf(ctx, protocol.ListSubjects{}, []string{key}, k.addStored)
	}
	if known, ok := k.known[key]; ok {
		return known, true, nil
	}
	if k.Subjects != nil && err == nil {
		err = k.Subjects.Each(ctx, protocol.ListSubjects{}, k.addStored)
	}
	if err != nil {
		return known, false, fmt.Errorf("compare the subjects with the stored ones: %w", err)
	}
	k.spellings = make(map[string][]string, len(k.known))
	for stored := range k.known {
		folded := foldedKey(stored)
		k.spellings[folded] = append(k.spellings[folded], stored)
		slices.Sort(k.spellings[folded])
	}
	known, ok = k.known[key]
	return known, ok, nil
}

func (k *Keys) addStored(s *protocol.Subject, _ []protocol.SubjectVersion) {
	known := k.known[s.Key]
	for _, tag := range s.Tags {
		if tag.Kind == currencyTag {
			known.currency = strings.Clone(tag.Text)
		}
	}
	k.known[strings.Clone(s.Key)] = known
	for former := range protocol.FormerKeys(s) {
		k.renamed[strings.Clone(former)] = strings.Clone(s.Key)
	}
}
