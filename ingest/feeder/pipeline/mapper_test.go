package pipeline

import "testing"

func TestBadAliasesAreRejected(t *testing.T) {
	for _, text := range []string{"a", "=b", "a=b,", "a=b,a=c"} {
		if _, err := parseAliases(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
