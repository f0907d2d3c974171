package shellword

import (
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/need"
)

func TestOrdinaryWordsStayUnquoted(t *testing.T) {
	for _, text := range []string{"px", "营业收入", "/var/lib/kamaitachi", "a:7080,b:7080", "Etc/GMT+8", "revenue=flow", "s3://bucket/a-b_c.kama"} {
		if got := Quote(text); got != text {
			t.Errorf("%s is quoted as %s", text, got)
		}
	}
}

func TestAShellReadsTheTextsBack(t *testing.T) {
	texts := []string{"", "it's", "$HOME", "$(exit)", "`exit`", "{a,b}", "[::1]:7080", "=ls", "a\u3000b", "价 格"}
	for c := byte(1); c < 128; c++ {
		texts = append(texts, string(c), "a"+string(c)+"b", "a="+string(c))
	}
	for _, shell := range []string{"sh", "bash"} {
		out, err := exec.Command(need.Program(t, shell), "-c", `printf '%s\0' `+Join(texts...)).Output()
		if got := strings.Split(strings.TrimSuffix(string(out), "\x00"), "\x00"); err != nil || !slices.Equal(got, texts) {
			t.Errorf("%s reads %q: %v", shell, got, err)
		}
	}
}

func TestOperandsAreNotTakenForFlags(t *testing.T) {
	if got := Operands("a=flow", "b c") + "; " + Operands("a", "-b"); got != "a=flow 'b c'; -- a -b" {
		t.Error(got)
	}
}
