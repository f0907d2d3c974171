package daemon

import (
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
	"github.com/kamaitachi/kamaitachi/internal/test/testlog"
)

func openTestLog(t *testing.T, format conf.LogFormat) (*programLog, *testlog.Log) {
	var out testlog.Log
	l, err := openLog(&conf.Log{Level: conf.LogInfo, Format: format}, command.Streams{Err: &out})
	if err != nil {
		t.Fatal(err)
	}
	return l, &out
}

func TestALineKeepsItsTimestampAndEveryValue(t *testing.T) {
	for format, want := range map[conf.LogFormat]string{
		conf.LogText: " node=a time_2=500ms node_2=b\n",
		conf.LogJSON: `,"node":"a","time_2":"500ms","node_2":"b"}`,
	} {
		l, out := openTestLog(t, format)
		l.With("node", "a").Warn("failed to contact", "time", 500*time.Millisecond, "node", "b")
		l.close()
		if !strings.Contains(out.String(), want) {
			t.Errorf("%s: want %s in %s", format, want, out)
		}
	}
}

func TestLinesThatComeAgainAreCounted(t *testing.T) {
	for _, format := range []conf.LogFormat{conf.LogText, conf.LogJSON} {
		synctest.Test(t, func(t *testing.T) {
			l, out := openTestLog(t, format)
			for range 5 {
				l.Info("the disk is slow", "disk", "sda")
				time.Sleep(time.Second)
			}
			l.Info("the disk is slow", "disk", "sdb")
			l.Info("the disk is slow", "disk", "sdb")
			if n := strings.Count(out.String(), "slow"); n != 2 || !strings.Contains(out.String(), "4") {
				t.Errorf("%s: %s", format, out)
			}
			out.Take()
			time.Sleep(2 * repeatWait)
			if !strings.Contains(out.String(), "repeated") || strings.Contains(out.String(), "slow") {
				t.Errorf("%s, after a while: %s", format, out)
			}
			out.Take()
			l.Info("the disk is slow", "disk", "sdb")
			l.Info("the disk is slow", "disk", "sdb")
			l.close()
			if n := strings.Count(out.String(), "\n"); n != 2 {
				t.Errorf("%s, at the end: %s", format, out)
			}
		})
	}
}

func TestDurationsHaveUnitsInJSON(t *testing.T) {
	l, out := openTestLog(t, conf.LogJSON)
	l.Info("done", "took", 1500*time.Millisecond)
	var line map[string]any
	if err := json.Unmarshal([]byte(out.String()), &line); err != nil || line["took"] != "1.5s" {
		t.Errorf("%s, %v", out, err)
	}
}
