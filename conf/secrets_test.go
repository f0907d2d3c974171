package conf

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestPasswordsAreNeverShown(t *testing.T) {
	c, err := Parse([]byte("[etcd]\nuser = ann\npassword = s3cret\n[trace]\nendpoint = https://ann:s3cret@collector:4318\n"), "node.ini", LoadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if c.Etcd.Password != "s3cret" || c.Trace.Endpoint != "https://ann:s3cret@collector:4318" {
		t.Fatalf("loaded %+v and %+v", c.Etcd, c.Trace)
	}
	_, _, restart := Default().Reload(c)
	shown := printed(t, c) + fmt.Sprint(restart)
	for _, want := range []string{"\n; password = ********", "\n; endpoint = https://********@collector:4318", "etcd.password: "} {
		if !strings.Contains(shown, want) {
			t.Errorf("%q is missing from:\n%s", want, shown)
		}
	}
	if strings.Contains(shown, "s3cret") {
		t.Errorf("a password is shown:\n%s", shown)
	}
}

func TestWrongCredentialsAreRejectedWithoutShowingThem(t *testing.T) {
	for _, c := range []struct {
		file, set string
		is        error
	}{
		{file: "[etcd]\nuser = ann", is: ErrConflict},
		{file: "[etcd]\npassword = s3cret", is: ErrConflict},
		{file: "[etcd]\npassword_file = file", is: ErrConflict},
		{file: "[etcd]\nuser = ann\npassword = s3cret\npassword_file = file", is: ErrConflict},
		{file: "[etcd]\nuser = ann\npassword = s3\x07cret", is: ErrBadValue},
		{file: "[etcd]\nuser = ann\npassword: s3cret", is: ErrSyntax},
		{file: "[trace]\nendpoint = http://ann:s3\x07cret@host", is: ErrBadValue},
		{set: "etcd.password:s3cret", is: ErrSyntax},
	} {
		_, err := Parse([]byte(c.file), "node.ini", LoadOptions{Set: strings.Fields(c.set)})
		if !errors.Is(err, c.is) || strings.Contains(err.Error(), "cret") {
			t.Errorf("%+v: the error is %v", c, err)
		}
	}
}
