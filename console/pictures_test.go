package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
)

var pictures = flag.String("pictures", "", "directory for pictures of the page; make console-pictures")

// TestPictures takes the pictures of the documents. With -v it takes them at the width of a phone
// and in Chinese too, to look at.
func TestPictures(t *testing.T) {
	if *pictures == "" {
		return // they are taken on demand
	}
	c := startCluster(t, "2m")
	p := browse(t, startDemo(t), "")
	p.until(`document.querySelector(".rows .name") !== null`)
	subject := value[string](p, `document.querySelector(".rows .name").hash`)
	if testing.Verbose() {
		p.take("opening")
	}
	p.click("Cheap and growing")
	p.until(`document.querySelectorAll(".chip .bars").length === 2 && document.querySelector("svg.line") !== null`)
	p.press(`[data-row="1"] .star`)
	p.until(`document.querySelectorAll(".rows .arrow").length > 20`)
	p.take("screener")

	p.click("Backtest")
	p.do(chromedp.WaitVisible(".performance .canvas"))
	p.take("backtest")

	p.visit(subject)
	p.do(chromedp.WaitVisible(".prices"), chromedp.WaitVisible(".tiles"))
	p.take("subject")

	p.do(chromedp.Navigate(c.gateway.http + "/console/"))
	p.click("Load the sample data")
	p.do(chromedp.WaitVisible(".rows"))
	p.visit("#/cluster")
	c.work(t, 12*time.Second) // the lines need some samples
	p.take("cluster")
}

// work asks a cluster for a while.
func (c *cluster) work(t *testing.T, d time.Duration) {
	t.Helper()
	for end, i := time.Now().Add(d), 0; time.Now().Before(end); i++ {
		var answer struct{ Data []entry }
		ask(t, c.gateway.http+"/kamaitachi/api/data/v1/snapshot", fmt.Sprintf(`{"topic":"us_listed","ids":"assets,equity","field":"assets","limit":%d}`, 1+i%500), &answer)
		time.Sleep(5 * time.Millisecond)
	}
	ask(t, c.gateway.http+"/kamaitachi/api/data/v1/snapshot", `{"topic":"us_listed","ids":"assets","field":"assets","limit":5000}`, new(any))
}

// take takes pictures of the page as it is, in both themes.
func (p *page) take(name string) {
	p.t.Helper()
	variants := []struct {
		suffix, language string
		width            int64
	}{{"-phone-zh", "zh", 390}, {"-phone", "en", 390}, {"-zh", "zh", 1440}, {"", "en", 1440}}
	if !testing.Verbose() {
		variants = variants[3:]
	}
	for _, v := range variants {
		for _, theme := range []string{"dark", "light"} {
			p.choose(theme, v.language)
			p.resize(v.width, 900)
			p.do(chromedp.Sleep(500 * time.Millisecond))
			picture := result(p, chromedp.CaptureScreenshot())
			if err := os.WriteFile(filepath.Join(*pictures, "console-"+name+"-"+theme+v.suffix+".png"), picture, 0o644); err != nil {
				p.t.Fatal(err)
			}
		}
	}
}
