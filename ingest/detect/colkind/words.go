package colkind

import (
	_ "embed" // for words.ini
	"fmt"
	"regexp"
	"strings"
	"sync"

	"gopkg.in/ini.v1"
)

//go:embed words.ini
var wordsFile []byte

// vocabulary is the sections of words.ini.
type vocabulary struct {
	names, words map[string][]string
	patterns     map[string]*regexp.Regexp
}

// loaded parses the file at its first use, since most commands never need it.
var loaded = sync.OnceValue(func() vocabulary {
	file, err := ini.LoadSources(ini.LoadOptions{AllowPythonMultilineValues: true, IgnoreInlineComment: true}, wordsFile)
	if err != nil {
		panic(err)
	}
	v := vocabulary{listsOf(file.Section("names")), listsOf(file.Section("words")), map[string]*regexp.Regexp{}}
	for _, key := range file.Section("patterns").Keys() {
		v.patterns[key.Name()] = regexp.MustCompile(key.Value())
	}
	return v
})

func listsOf(section *ini.Section) map[string][]string {
	lists := map[string][]string{}
	for _, key := range section.Keys() {
		for word := range strings.FieldsSeq(key.Value()) {
			words := []string{word}
			if other, includes := strings.CutPrefix(word, "@"); includes {
				words = entry(lists, other)
			}
			lists[key.Name()] = append(lists[key.Name()], words...)
		}
	}
	return lists
}

// entry panics on an unknown key. Keys are literals, which a test compares with the file.
func entry[T any](section map[string]T, key string) T {
	value, found := section[key]
	if !found {
		panic(fmt.Sprintf("colkind: words.ini has no entry %q", key))
	}
	return value
}

// Names returns an entry of the section [names], which must exist. The caller must not change it.
func Names(key string) Role { return entry(loaded().names, key) }

// Words returns an entry of the section [words], which must exist. The caller must not change it.
func Words(key string) WordSet { return entry(loaded().words, key) }

// Pattern returns an entry of the section [patterns], which must exist.
func Pattern(key string) *regexp.Regexp { return entry(loaded().patterns, key) }
