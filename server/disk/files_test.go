package disk

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/internal/test/faultfs"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
)

func TestLowWhileNoMoreFilesFit(t *testing.T) {
	dir := faultfs.FewFiles(t, "64", 400)
	var log testlog.Log
	d := open(t, Options{Dir: dir}, &log)
	if err := d.Room(); err != nil {
		t.Fatal(err)
	}
	remove := faultfs.FillFiles(t, dir)
	for _, room := range []func() error{d.Room, func() error { return d.RoomFor(0) }} {
		wait.Until(t, "no room for want of files", func() bool {
			err := room()
			return errors.Is(err, ErrFull) && strings.Contains(err.Error(), "has 0 free inodes, the reserve is 32")
		})
	}
	if !d.State().Low || log.Count("reserve_files=32") != 1 {
		t.Errorf("low %t, and %d lines say that files are missing", d.State().Low, log.Count("reserve_files=32"))
	}
	remove()
	wait.Until(t, "room", func() bool { return d.Room() == nil && d.RoomFor(0) == nil })
}

func TestLowWhileAnExpectedFileIsGone(t *testing.T) {
	dir := t.TempDir()
	data, aside := filepath.Join(dir, "data"), filepath.Join(dir, "aside")
	file := filepath.Join(data, "file")
	make := func() {
		if err := errors.Join(os.MkdirAll(data, 0o700), os.WriteFile(file, nil, 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	make()
	d := open(t, Options{Dir: data}, io.Discard)
	release := d.Expect(file)
	is := func(want error) {
		t.Helper()
		wait.Until(t, "as it must be", func() bool { return errors.Is(d.Room(), want) && errors.Is(d.RoomFor(0), want) })
	}
	is(nil)
	if err := os.Rename(data, aside); err != nil {
		t.Fatal(err)
	}
	is(ErrGone)
	if err := d.Room(); !strings.Contains(err.Error(), file) {
		t.Errorf("the error does not name the file: %v", err)
	}
	make() // another one with the name
	is(ErrGone)
	if err := errors.Join(os.RemoveAll(data), os.Rename(aside, data)); err != nil {
		t.Fatal(err)
	}
	is(nil)
	if err := os.RemoveAll(data); err != nil {
		t.Fatal(err)
	}
	is(ErrGone)
	release()
	is(nil)
}
