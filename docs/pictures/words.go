package main

// language is an index of a translated text.
type language int

const (
	english language = iota
	chinese
)

// translated is a text in each language.
type translated [2]string

// fileSuffixes distinguish the files of the languages.
var fileSuffixes = translated{"", ".zh"}
