package cli

import (
	"slices"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

// wordFlags are the flags that say how a file is read. They are the keys of section [file] of a
// mapping, with the same values.
type wordFlags struct{ flags *pflag.FlagSet }

// define defines all flags except those without a meaning for the command.
func (w *wordFlags) define(f *pflag.FlagSet, except ...string) {
	w.flags = f
	for _, word := range dataset.Words {
		switch {
		case slices.Contains(except, word.Name):
		case word.Name == dataset.SkipEmptyWord:
			f.Bool(word.Name, false, word.Usage)
		default:
			f.String(word.Name, "", word.Usage)
		}
	}
	var formats []string
	for _, format := range dataset.Formats {
		formats = append(formats, string(format))
	}
	choices(f, "format", formats...)
	choices(f, "decimal", ".", ",")
	choices(f, "suffix", "scale", "flags")
	choices(f, "percent", "fraction", "number")
	choices(f, "columns", string(dataset.NamesIndicators), string(dataset.NamesDates), string(dataset.NamesSubjects), string(dataset.NamesReports),
		string(dataset.NamesIndicatorsSubjects), string(dataset.NamesSubjectsIndicators))
}

// given returns the values of the flags that the user gave.
func (w *wordFlags) given() map[string]string {
	words := map[string]string{}
	for _, word := range dataset.Words {
		if f := w.flags.Lookup(word.Name); f != nil && f.Changed {
			words[word.Name] = f.Value.String()
		}
	}
	return words
}
