package notices

import (
	"maps"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/suggest"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
)

// unknownListed finds keys in the query's list that no subject has. Every shard knows all subjects,
// so only the coordinator applies the rule.
func unknownListed(a *Audit) protocol.Notice {
	var unknown map[string]bool
	for _, key := range a.Listed {
		if _, ok := a.reader.Root.Resolve(key); !ok && key != protocol.NoSubject {
			if unknown == nil {
				unknown = map[string]bool{}
			}
			unknown[key] = true
		}
	}
	if unknown == nil || len(a.reader.Root.AllSubjects()) == 0 { // on an empty node, the keys are not at fault
		return protocol.Notice{}
	}
	key := slices.Min(slices.Collect(maps.Keys(unknown)))
	hint := a.Cache.KeyHint(key)
	if hint == "" {
		hint = "; correct their keys"
	}
	return notice(protocol.NoticeUnknownSubjects, len(unknown), "subjects that do not exist have no rows: %d, such as %.80q%s", len(unknown), key, hint)
}

// KeyHint returns the end of a message that suggests a visible subject for an unknown key, or "".
// A key that differs only in its case, or lacks its prefix, is found among any number of subjects.
func KeyHint(rt *model.Root, key string) string {
	if !rt.SuggestsNames() {
		return ""
	}
	for _, n := range rt.VisibleSubjects() {
		if _, bare, ok := strings.Cut(rt.Key(n), ":"); ok && strings.EqualFold(bare, key) || strings.EqualFold(rt.Key(n), key) {
			return `; did you mean "` + rt.Key(n) + `"?`
		}
	}
	return suggest.Hint(key, rt.KeysNear(key))
}
