package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestUnixOnlyCallIsFoundInSourceAndTests(t *testing.T) {
	for _, name := range []string{"kill.go", "kill_test.go"} {
		dir := t.TempDir()
		for file, text := range map[string]string{
			"go.mod": "module example\n\ngo 1.27\n",
			"doc.go": "package example\n",
			name:     "package example\n\nimport \"syscall\"\n\nfunc stop() error { return syscall.Kill(1, 0) }\n",
		} {
			if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		if err := check(dir, "darwin/arm64"); err != nil {
			t.Errorf("%s for macOS: %v", name, err)
		}
		if err := check(dir, "windows/amd64"); err == nil || !strings.Contains(err.Error(), "undefined: syscall.Kill") {
			t.Errorf("%s for Windows: got %v, want syscall.Kill undefined", name, err)
		}
	}
}
