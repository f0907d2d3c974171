package dataframe

import "strconv"

// UniqueNames returns the names of columns with a suffix on each repetition: name, name_2. Readers
// of files reject a repeated name, or keep only one of its columns.
func UniqueNames(names []string) []string {
	// given has all names, so that a suffix never takes that of a later column.
	given := make(map[string]bool, len(names))
	for _, name := range names {
		given[name] = true
	}
	if len(given) == len(names) {
		return names
	}
	unique, used := make([]string, len(names)), map[string]bool{}
	for i, name := range names {
		unique[i] = name
		for n := 2; used[name] && given[unique[i]]; n++ {
			unique[i] = name + "_" + strconv.Itoa(n)
		}
		used[name], given[unique[i]] = true, true
	}
	return unique
}

// suffixRepeats applies UniqueNames to the columns.
func (f *Frame) suffixRepeats() {
	names := make([]string, len(f.Columns))
	for i := range f.Columns {
		names[i] = f.Columns[i].Name
	}
	for i, name := range UniqueNames(names) {
		f.Columns[i].Name = name
	}
}
