package importer

import (
	"context"
	"fmt"
	"strings"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"github.com/kamaitachi/kamaitachi/internal/base/keycode"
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

	known     map[string]knownKey
	spellings map[string]string // It has a known key for each foldedKey, once all subjects are listed.
	probes    int
}

type knownKey struct {
	isNew    bool
	currency string // It is the text of the stored currency tag.
}

// foldedKey returns a key without what spreadsheets and keyboards change: the leading zeros of its
// numeric code, its letter case, its width and its Unicode form.
func foldedKey(key string) string {
	return keycode.Unpad(cases.Fold().String(norm.NFKC.String(key)))
}

// Admit reports whether a key is not stored. It returns ErrAmbiguous if such a key resembles
// another.
func (k *Keys) Admit(ctx context.Context, key string) (isNew bool, err error) {
	known, ok, err := k.find(ctx, key)
	if ok || err != nil {
		return known.isNew, err
	}
	key = strings.Clone(key)
	folded := foldedKey(key)
	if other, ok := k.spellings[folded]; ok {
		return true, k.twinError(key, other)
	}
	k.known[key], k.spellings[folded] = knownKey{isNew: true}, key
	return true, nil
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
		k.known = map[string]knownKey{}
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
	k.spellings = make(map[string]string, len(k.known))
	for stored := range k.known {
		folded := foldedKey(stored)
		if other, ok := k.spellings[folded]; !ok || stored < other {
			k.spellings[folded] = stored
		}
	}
	known, ok = k.known[key]
	return known, ok, nil
}

func (k *Keys) addStored(s *protocol.Subject, _ []protocol.SubjectVersion) {
	var known knownKey
	for _, tag := range s.Tags {
		if tag.Kind == currencyTag {
			known.currency = strings.Clone(tag.Text)
		}
	}
	k.known[strings.Clone(s.Key)] = known
}
