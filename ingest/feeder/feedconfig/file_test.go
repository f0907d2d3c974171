package feedconfig

import (
	"reflect"
	"strings"
	"testing"
)

const source = "[source db]\nurl = postgres://u:secret@h/d\n"

func TestFeedsInheritFromTheirSource(t *testing.T) {
	const odd = `"a ;b"."c#"`
	got, err := parse([]byte("\ufeff" + source + "poll = 1s\t; often\r\n[Feed  a.b]\nMax_Errors = 2\u00a0# few\n" + Line("from", odd, "a comment")))
	want := []Feed{{"a.b", "db", "postgres://u:secret@h/d", []Key{{"poll", "1s", true}, {"max-errors", "2", false}, {"from", odd, false}}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

func TestAnswersCompleteTheFeeds(t *testing.T) {
	got, err := parse([]byte(source + "[feed a]\nquery = SELECT ${sql-x}, ${sql-y}\nsql-x = 1 / r\nsql-y = skip\nuse = yes\nafter = b, c\n" +
		"[feed b]\nuse = skip\ndate = ?"))
	want := []Key{{"query", "SELECT 1 / r, NULL", false}, {"after", "c", false}}
	if err != nil || len(got) != 1 || !reflect.DeepEqual(got[0].Keys, want) {
		t.Errorf("got %+v, %v", got, err)
	}
}

var badFiles = map[string]string{
	"":         "feed init writes",
	"from = t": "keys belong in a section",
	"[source db]\nurl postgres://u:secret@h/d":                          "delimiter",
	"[source db]\n[feed a]":                                             "url: bad database URL",
	source + "[feed]":                                                   "the name of the section",
	source + "[feed a]\n[feed a]":                                       "name of its own",
	source + "[feed a]\nfrom = a\nfrom = b":                             "given twice",
	source + "[feed a]\ndate = ?":                                       "question mark",
	source + "zone = ?\n[feed a]\nsql-x = ?":                            "[source db] zone = ?; [feed a] sql-x = ?",
	source + "[feed a]\nquery = ${sql-x}":                               "needs the key sql-x",
	source + "[feed a]\nuse = no":                                       "expected yes or skip",
	source + "[feed a]\nslot = s":                                       "section of the source",
	source + "[feed a]\nsource = other":                                 "must name a section",
	source + "[source b]\nurl = postgres://u@h/d\n[feed a]\nsource = b": "same url",
}

func TestBadFilesAreNamedWithoutPasswords(t *testing.T) {
	for text, want := range badFiles {
		if _, err := parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func FuzzFeedConfiguration(f *testing.F) {
	for text := range badFiles {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if feeds, err := parse(text); err == nil && (len(feeds) == 0 || feeds[0].URL == "") {
			t.Errorf("accepted %+v", feeds)
		}
	})
}
