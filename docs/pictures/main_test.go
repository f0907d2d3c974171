package main

import (
	"encoding/xml"
	"errors"
	"io"
	"os"
	"strings"
	"testing"
)

func TestPicturesAreThoseOfTheBenchmarks(t *testing.T) {
	page, err := os.ReadFile("../benchmarks.json")
	if err != nil {
		t.Fatal(err)
	}
	pictures, err := draw(page)
	if err != nil {
		t.Fatal(err)
	}
	for name, svg := range pictures {
		if file, err := os.ReadFile(name); err != nil || string(file) != svg {
			t.Errorf("%s is out of date (%v): make pictures", name, err)
		}
		for d := xml.NewDecoder(strings.NewReader(svg)); ; {
			if _, err := d.Token(); errors.Is(err, io.EOF) {
				break
			} else if err != nil {
				t.Fatalf("%s: %v", name, err)
			}
		}
	}
}

func TestMissingFiguresAreNamed(t *testing.T) {
	head := `{"when": "2024-01-01T00:00:00Z", "version": "y", "machine": {"cpu": "x"}, "contests": [{"id": "P1", "sides": [`
	for page, want := range map[string]string{
		"{}":                                "no date, version or CPU",
		head + `{"label": "redis-get"}]}]}`: "no CPU time of redis-get in P1",
		head + `{"label": "redis-get", "server_cpu_us": {"median": 1}}]}]}`: "no CPU time of kamaitachi in P1",
	} {
		if _, err := draw([]byte(page)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", page, err, want)
		}
	}
}
