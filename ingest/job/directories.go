package job

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/formats/files"
)

// FilesOf returns the files that an argument of an import stands for: itself, or the files in a
// directory, in the order of their names. Hidden files and subdirectories do not count.
func FilesOf(arg string) (paths []string, err error) {
	if !isDirectory(arg) {
		return []string{arg}, nil // It may be a database, and opening a file names the fault.
	}
	entries, err := os.ReadDir(arg)
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		path := filepath.Join(arg, e.Name())
		if info, err := os.Stat(path); !strings.HasPrefix(e.Name(), ".") && (err != nil || info.Mode().IsRegular()) {
			paths = append(paths, path)
		}
	}
	if paths == nil {
		return nil, fmt.Errorf("%s: it is a directory without files; subdirectories are not read", arg)
	}
	return paths, nil
}

func isDirectory(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// withoutEmptyFiles warns of the empty files among several, and returns the others. A download
// leaves such a file for a subject without data. If all files are empty, it returns them all, so
// that reading the first one fails.
func withoutEmptyFiles(paths []string, report Messages) []string {
	var filled, empty []string
	for _, path := range paths {
		if files.IsEmpty(path) {
			empty = append(empty, path)
		} else {
			filled = append(filled, path)
		}
	}
	if len(filled) == 0 {
		return paths
	}
	for _, path := range empty {
		report.Warnf(path, "the file is empty and is skipped; if it should have rows, get it again and import it")
	}
	return filled
}
