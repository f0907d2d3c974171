// Affected prints what `make check` must check after the changes since a commit:
//
//	go run ./internal/test/affected main
//
// The changes are the commits since the merge base with that commit, and all uncommitted and
// untracked files. It must run in the root of the module. Each line of its output is one of:
//
//	changed ./dir     a package with a changed file
//	importer ./dir    another package whose source or tests depend on changed source
//	linter TARGET     the make target that lints a changed Python, JavaScript or TypeScript file
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/exec"
	"strings"
)

func main() {
	log.SetFlags(0)
	if len(os.Args) != 2 {
		log.Fatal("usage: affected COMMIT")
	}
	lines, err := affectedSince(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	for _, line := range lines {
		fmt.Println(line)
	}
}

// affectedSince returns the lines of the output.
func affectedSince(base string) ([]string, error) {
	files, err := changedFiles(base)
	if err != nil {
		return nil, err
	}
	m, err := listModule()
	if err != nil {
		return nil, err
	}
	return append(m.affectedBy(files), lintersOf(files)...), nil
}

// changedFiles returns paths from the root. A renamed file is listed under both of its names.
func changedFiles(base string) ([]string, error) {
	tracked, err := output("git", "diff", "-z", "--name-only", "--no-renames", "--merge-base", base, "--")
	if err != nil {
		return nil, fmt.Errorf("find the changes since %s; BASE names another commit: %w", base, err)
	}
	untracked, err := output("git", "ls-files", "-z", "--others", "--exclude-standard")
	if err != nil {
		return nil, err
	}
	return strings.FieldsFunc(tracked+untracked, func(r rune) bool { return r == 0 }), nil
}

// listModule lists the packages of the module, including those that do not compile.
func listModule() (*module, error) {
	name, err := output("go", "list", "-m")
	if err != nil {
		return nil, err
	}
	listed, err := output("go", "list", "-e", "-json=ImportPath,Imports,TestImports,XTestImports,EmbedFiles", "./...")
	if err != nil {
		return nil, err
	}
	m := &module{name: strings.TrimSpace(name)}
	for decoder := json.NewDecoder(strings.NewReader(listed)); decoder.More(); {
		var p goPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, fmt.Errorf("read the output of go list: %w", err)
		}
		m.packages = append(m.packages, p)
	}
	return m, nil
}

// output runs a program and returns its standard output.
func output(program string, args ...string) (string, error) {
	var errs bytes.Buffer
	cmd := exec.Command(program, args...)
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", program, args[0], err, bytes.TrimSpace(errs.Bytes()))
	}
	return string(out), nil
}
