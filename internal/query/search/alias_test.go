package search

import (
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestAliasesMatchAfterKeysAndNames(t *testing.T) {
	meta := EntryOf(&protocol.Subject{Key: "us:META", Name: "Meta Platforms", Tags: []protocol.Tag{
		{Kind: "alias", Text: "Facebook Inc"}, {Kind: protocol.FormerKeyTag, Text: "companies~12"}, {Kind: protocol.FormerKeyTag, Text: "us:FB"},
		{Kind: "alias.isin", Text: "US30303M1027"}, {Kind: "alias.name_zh", Text: "脸书公司"}, {Kind: "aliases", Text: "Other"}, {Kind: "sector", Text: "Internet"},
	}})
	for text, want := range map[string]bool{
		"fb": true, "US:fb": true, "faceb": true, "us30303m1027": true, "US30303": true, "脸书": true, "公司": true, "lsgs": true, "meta": true,
		"hk:fb": false, "compan": false, "303m": false, "internet": false, "other": false,
	} {
		if _, got := NewQuery(text).Match(&meta); got != want {
			t.Errorf("%q matches: %t, want %t", text, got, want)
		}
	}
	former, _ := NewQuery("fb").Match(&meta)
	current, _ := NewQuery("fb").Match(new(NewEntry("hk:FB", "A fund")))
	prefix, _ := NewQuery("fb").Match(new(NewEntry("us:FBK", "FB Financial")))
	if current >= former || former >= prefix {
		t.Errorf("the scores of a current key, a former key and a prefix are %x, %x and %x, want them to increase", current, former, prefix)
	}
}
