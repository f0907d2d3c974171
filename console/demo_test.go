package main

import (
	"bufio"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// startDemo runs demo -live until the test ends, and returns the URL of its node.
func startDemo(t *testing.T) string {
	t.Helper()
	path, err := program()
	if err != nil {
		t.Fatal(err)
	}
	c := exec.Command(path, "demo", "-live")
	c.Stderr = os.Stderr
	out, err := c.StdoutPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := errors.Join(c.Process.Signal(os.Interrupt), c.Wait()); err != nil {
			t.Errorf("the demo ends with %v", err)
		}
	})
	for lines := bufio.NewScanner(out); lines.Scan(); {
		if url, found := strings.CutPrefix(lines.Text(), "Console: "); found {
			base, _, _ := strings.Cut(url, "/console/")
			return base
		}
	}
	t.Fatal("the demo printed no URL")
	return ""
}

func TestTheLiveDemoWorksAtOnceOnAPhone(t *testing.T) {
	t.Parallel()
	p := browse(t, startDemo(t), "")
	p.resize(phoneWidth, phoneHeight)
	p.until(`document.querySelector(".rows .arrow") !== null && document.querySelector("input[name=known]") !== null`)
	p.until(`document.querySelector(".rows .key").textContent.includes("fictional")`)
	p.showsQuote("price|change")
	p.click("Backtest")
	p.do(chromedp.WaitVisible(".performance"))
	p.says(".trouble, .notice", "")
	for _, language := range []string{"en", "zh"} {
		p.choose("dark", language)
		p.onFirstScreen(".backtest .tiles [data-figure]", 6)
	}
	p.accessible("a backtest on a phone")
}
