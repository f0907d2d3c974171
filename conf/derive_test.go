package conf

import (
	"errors"
	"strings"
	"testing"
	"time"
)

func TestLoadReadsFilesOfTheReference(t *testing.T) {
	c, err := Load("testdata/reference_slave1.ini", LoadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	s := c.Server
	if s.Mode != Slave || s.Port != 18081 || s.NativePort != 17081 || s.ReplicationPort != 16081 || s.Bind != "localhost" ||
		s.DataDir != "./data/kamaitachi-slave1-18081" || s.ServiceAddr != "localhost:18081" {
		t.Errorf("loaded %+v", s)
	}
	if c.Cache.MaxBytes != 256<<20 || c.Cache.SnapshotInterval != 10*time.Minute || c.Cache.SnapshotPath != "./data/slave1_snapshot.dat" {
		t.Errorf("loaded %+v", c.Cache)
	}
	if len(c.Warnings) != 3 {
		t.Errorf("warnings %q", c.Warnings)
	}
	for i, want := range []string{"[database] is ignored", `[cache] max_bytes = "0" means the default, 256MiB`,
		`[cache] snapshot_interval = "0s" means the default, 10m`} {
		if i < len(c.Warnings) && !strings.Contains(c.Warnings[i], want) {
			t.Errorf("warning %d is %q, want %q", i, c.Warnings[i], want)
		}
	}
	again, err := load([]byte(printed(t, c)), "", "printed.ini", LoadOptions{})
	if err != nil || again.Server != s {
		t.Errorf("printed and loaded again it is %+v, %v", again, err)
	}
}

func TestDerivedPortsFollowTheHTTPPort(t *testing.T) {
	for _, c := range []struct {
		file, builtin, set        string
		native, replication, http Port
	}{
		{"port = 18080", "", "", 17080, 6080, 18080}, // a standalone node has no replication port
		{"mode = master\nport = 18080", "", "", 17080, 16080, 18080},
		{"mode = gateway\nport = 19000", "", "", 19100, 6080, 19000},
		{"mode = slave\nport = 2001", "", "", 1001, 1, 2001},
		{"mode = slave\nport = 2000", "", "", 7080, 6080, 2000},
		{"mode = slave\nport = 0", "", "", 0, 0, 0},
		{"mode = master\nport = 18080\nnative_port = 5", "", "", 5, 16080, 18080},
		{"mode = master\nport = 18080\nreplication_port = 6", "", "", 17080, 6, 18080},
		{"port = off\nnative_port = 7", "", "", 7, 6080, PortOff},
		{"mode = master", "", "server.port=18080", 17080, 16080, 18080},
		{"mode = master\nnative_port = 5\nreplication_port = 6", "", "server.port=18080", 5, 6, 18080},
		{"mode = master", "", "", 7080, 6080, 8080},
		{"", "master.ini", "server.port=18080", 17080, 16080, 18080},
		{"", "master.ini", "server.port=0", 0, 0, 0},
		{"", "master.ini", "server.port=off", 7080, 6080, PortOff},
		{"", "gateway.ini", "server.port=19000", 19100, PortOff, 19000},
		{"", "standalone.ini", "", 7080, PortOff, 8080},
	} {
		o := LoadOptions{Builtin: c.builtin}
		if c.set != "" {
			o.Set = []string{c.set}
		}
		path := ""
		if c.builtin == "" {
			path = writeFile(t, "node.ini", "[server]\n"+c.file)
		}
		got, err := Load(path, o)
		if err != nil {
			t.Errorf("%+v: %v", c, err)
			continue
		}
		if s := got.Server; s.NativePort != c.native || s.ReplicationPort != c.replication || s.Port != c.http {
			t.Errorf("%+v: native %v, replication %v, HTTP %v", c, s.NativePort, s.ReplicationPort, s.Port)
		}
	}
}

func TestDerivedPortErrorsNameTheirSource(t *testing.T) {
	for file, want := range map[string]string{
		"mode = gateway\nport = 65500": `node.ini (by server.port): [server] native_port = "65600": bad value`,
		"port = off":                   `node.ini (by server.port): [server] native_port = "off": conflict: port is off too`,
		"mode = slave\nport = 0\nreplication_port = off": `node.ini: [server] replication_port = "off": conflict`,
	} {
		_, err := loadText(t, "[server]\n"+file, LoadOptions{})
		if err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", file, err, want)
		}
	}
}

func TestDataDirectoryFollowsNameAndPort(t *testing.T) {
	for file, want := range map[string]string{
		"service_name = a":                               "./data/a-8080",
		"service_name = a\nport = 0":                     "./data/a",
		"service_name = ../b/c\nport = 8090":             "./data/-b-c-8090",
		"service_name = ..\nport = 0":                    "./data/standalone",
		"port = 8090":                                    "./data/kamaitachi-8090",
		"port = 0":                                       "./data/standalone",
		"mode = standalone":                              "./data/standalone",
		"service_name = a\nport = 8090\ndata_dir = /x/y": "/x/y",
	} {
		c := mustLoad(t, "[server]\n"+file, LoadOptions{})
		if c.Server.DataDir != want {
			t.Errorf("%q: %s, want %s", file, c.Server.DataDir, want)
		}
	}
	c, err := Load("", LoadOptions{Set: []string{"server.port=18080"}})
	if err != nil || c.Server.DataDir != "./data/standalone" || len(c.Warnings) > 0 {
		t.Errorf("the built-in file names a directory, which stays: %+v, %v", c, err)
	}
}

func TestLoadAcceptsOtherEncodingsInCommentsOnly(t *testing.T) {
	for text, want := range map[string]string{
		"; \xd6\xf7\n[log] ; \xbd\xda = 1\nfile = a.log # \xb5\xe3": "a.log",
		"[log]\n; file = \xd6\nfile = \"a ; b\" ; \xd6":             "a ; b",
		"[log]\nfile = a;\xd6":                                      "",
		"[log]\nfile = \"a ; \xd6\"":                                "",
		"[log]\nfi\xd6le = a ; b":                                   "",
		"[lo\xd6g]\nfile = a":                                       "",
	} {
		c, err := loadText(t, text, LoadOptions{})
		switch {
		case want == "" && !errors.Is(err, ErrUnreadable):
			t.Errorf("%q: %v, want %v", text, err, ErrUnreadable)
		case want != "" && (err != nil || c.Log.File != want):
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestNeverRejectingRemovesOnlyTheDefaultLimitOfLongQueries(t *testing.T) {
	for _, builtin := range []string{"standalone.ini", "master.ini", "slave1.ini", "slave2.ini", "gateway.ini"} {
		for set, want := range map[string]int{
			"":                       64,
			"limits.max_queue_age=0": 0,
			"limits.max_queue_age=0 limits.max_long_queries=64": 64,
		} {
			c, err := Load("", LoadOptions{Builtin: builtin, Set: strings.Fields(set)})
			if err != nil {
				t.Fatal(err)
			}
			again := mustLoad(t, printed(t, c), LoadOptions{})
			if c.Limits.MaxLongQueries != want || again.Limits.MaxLongQueries != want {
				t.Errorf("%s, %q: %d, and %d after printing; want %d", builtin, set, c.Limits.MaxLongQueries, again.Limits.MaxLongQueries, want)
			}
		}
	}
}

func TestOnlyAMasterWithoutTheKeyBootstrapsWithData(t *testing.T) {
	for _, c := range []struct {
		file string
		o    LoadOptions
		want bool
	}{
		{file: "mode = master", want: true},
		{file: "mode = slave"},
		{file: "mode = master\nbootstrap = false"},
		{file: "mode = master\n[cluster]\nid = " + strings.Repeat("ab", 16)},
		{file: "mode = master", o: LoadOptions{Set: []string{"server.bootstrap=false"}}},
		{file: "mode = master", o: LoadOptions{Env: []string{"KAMAITACHI_SERVER_BOOTSTRAP=false"}}},
	} {
		loaded := mustLoad(t, "[server]\n"+c.file, c.o)
		again := mustLoad(t, printed(t, loaded), LoadOptions{})
		if loaded.BootstrapsWithData() != c.want || again.BootstrapsWithData() != c.want {
			t.Errorf("%+v: %t, and %t after printing", c, loaded.BootstrapsWithData(), again.BootstrapsWithData())
		}
	}
}
