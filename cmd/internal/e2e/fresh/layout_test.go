//go:build linux

package fresh_test

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/test/clustertest"
	"github.com/kamaitachi/kamaitachi/internal/test/dbtest"
	"github.com/kamaitachi/kamaitachi/internal/test/raceflag"
	"github.com/kamaitachi/kamaitachi/internal/test/testport"
)

var (
	nodes    = []string{"node-a", "node-b", "node-c"}
	gateways = []string{"gateway-1", "gateway-2"}
	feeders  = []string{"feeder-a", "feeder-b"}
)

const nginx = "nginx"

// process is a node, a gateway, a feeder or nginx.
type process struct {
	line        string // of the shell that starts it
	native, url string // as others know it
	cmd         *exec.Cmd
}

// layout is the deployment of docs/start/production.md. Only addresses are configured.
type layout struct {
	t         *testing.T
	dir       string
	server    *dbtest.Server
	db        *dbtest.Database
	network   *network
	processes map[string]*process
	tokens    map[string]string // of admin and app
	web       *http.Client
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	return string(text)
}

// eventually waits until check returns nil.
func eventually(t *testing.T, within time.Duration, what string, check func() error) {
	t.Helper()
	for began := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		if err := check(); err == nil {
			return
		} else if time.Since(began) > within {
			t.Fatalf("%s: not within %s:\n%v", what, within, err)
		}
	}
}

// newLayout starts PostgreSQL, and runs a file of SQL in its database.
func newLayout(t *testing.T, schema string) *layout {
	return newLayoutIn(t, t.ArtifactDir(), clustertest.Program(t), schema)
}

// newLayoutIn is newLayout with a directory and a program of its own.
func newLayoutIn(t *testing.T, dir, program, schema string) *layout {
	l := &layout{t: t, dir: dir, server: dbtest.StartPostgres(t), network: newNetwork(), processes: map[string]*process{}}
	must(t, os.Symlink(program, filepath.Join(l.dir, "kamaitachi")))
	l.db = l.server.PostgresDatabase(t)
	l.db.Exec(readFile(t, schema))
	return l
}

func hostOf(i int) string { return fmt.Sprint("127.0.81.", i+1) }

// initCluster writes the files of the guide for feeds.ini, and returns the ports of the nodes.
func (l *layout) initCluster(flags ...string) (web, native, replication string) {
	web, native, replication = testport.Port(l.t), testport.Port(l.t), testport.Port(l.t)
	l.run(fmt.Sprintf("kamaitachi cluster init -hosts %s,%s,%s -feeds feeds.ini -port %s -native-port %s -replication-port %s %s",
		hostOf(0), hostOf(1), hostOf(2), web, native, replication, strings.Join(flags, " ")))
	for i, name := range nodes {
		host := hostOf(i)
		l.processes[name] = &process{line: "kamaitachi node -config cluster/" + host + "/node.ini", native: host + ":" + native, url: "https://" + host + ":" + web}
	}
	for i, name := range feeders {
		l.processes[name] = &process{line: fmt.Sprintf("set -a; . cluster/%s/feeder.env; kamaitachi feed -config cluster/%[1]s/feeds.ini", hostOf(i))}
	}
	l.tokens = map[string]string{}
	for _, user := range []string{"admin", "app"} {
		l.tokens[user] = l.run(". cluster/" + user + `.env; printf %s "$KAMAITACHI_TOKEN"`)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(l.run("cat cluster/ca.pem")))
	l.web = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, ForceAttemptHTTP2: true}}
	return web, native, replication
}

// startAll starts processes until the test ends, and waits for their roles.
func (l *layout) startAll(names []string) {
	for _, name := range names {
		l.start(name)
		l.t.Cleanup(func() { l.kill(name) })
	}
	l.awaitRoles(l.t)
}

// deployWithRelays starts a layout with two gateways, whose links can fail. Each server binds an
// address of its own, and is known to all others by that of its relay.
func deployWithRelays(t *testing.T) *layout {
	l := newLayout(t, "testdata/schema.sql")
	defer l.showLogsOnFailure(t)
	direct := "127.0.0.1:" + l.server.Port
	source := strings.Replace(l.db.Address, direct, l.network.expose(t, postgres, "127.0.0.1:0", direct), 1)
	l.run("kamaitachi feed init " + source + " > feeds.ini")
	web, native, replication := l.initCluster()
	var addresses []string
	for i, name := range slices.Concat(nodes, gateways) {
		host, bind := hostOf(i), fmt.Sprint("127.0.82.", i+1)
		expose := func(port string) string { return l.network.expose(t, name, host+":"+port, bind+":"+port) }
		p := &process{native: expose(native), url: "https://" + expose(web)}
		if i < len(nodes) {
			expose(replication)
			p.line = l.processes[name].line + " -set server.bind=" + bind
			addresses = append(addresses, p.native)
		} else {
			p.line = l.gatewayLine(name, host, bind, web, native, addresses)
		}
		l.processes[name] = p
	}
	l.startAll(slices.Concat(nodes, gateways, feeders))
	l.run(". cluster/admin.env; kamaitachi catalog define -table filings 'price = prices.close'")
	return l
}

// gatewayLine issues the certificate of a gateway, and returns the line that starts it.
func (l *layout) gatewayLine(name, host, bind, web, native string, nodeAddresses []string) string {
	l.run("kamaitachi cert -dir cluster -hosts " + host + " " + name)
	return strings.Join([]string{"kamaitachi gateway", "server.bind=" + bind, "server.port=" + web, "server.native_port=" + native,
		"gateway.nodes=" + strings.Join(nodeAddresses, ","), "auth.users_file=cluster/users", "auth.token_file=cluster/127.0.81.1/peer.token",
		"tls.ca_file=cluster/ca.pem", "tls.cert_file=cluster/" + name + ".pem", "tls.key_file=cluster/" + name + ".key"}, " -set ")
}

// launch starts a line of the shell. The program replaces the shell, so that it has its process ID.
func (l *layout) launch(name, line string, output io.Writer) *exec.Cmd {
	cmd := exec.Command("sh", "-c", "read registered; "+strings.Replace(line, "kamaitachi ", "exec ./kamaitachi ", 1))
	cmd.Dir, cmd.Stdout, cmd.Stderr = l.dir, output, output
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + l.dir, "PGPASSWORD=" + dbtest.Password, raceflag.Env()}
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if name == nginx {
		cmd.SysProcAttr.Pdeathsig = syscall.SIGTERM // its workers would outlive SIGKILL
	}
	input, err := cmd.StdinPipe()
	must(l.t, err)
	must(l.t, cmd.Start())
	l.network.register(name, cmd.Process.Pid)
	must(l.t, input.Close())
	return cmd
}

func (l *layout) run(line string) string {
	var output strings.Builder
	if err := l.launch("operator", line, &output).Wait(); err != nil {
		l.t.Fatalf("%s: %v\n%s", line, err, &output)
	}
	return output.String()
}

func (l *layout) start(name string) {
	log, err := os.OpenFile(filepath.Join(l.dir, name+".log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	must(l.t, err)
	defer log.Close()
	fmt.Fprintln(log, "launched")
	l.processes[name].cmd = l.launch(name, l.processes[name].line, log)
}

func (l *layout) kill(name string) {
	cmd := l.processes[name].cmd
	cmd.Process.Kill()
	if cmd.Wait(); cmd.ProcessState.Exited() {
		l.t.Errorf("%s had ended by itself: %s", name, cmd.ProcessState)
	}
}

// stop ends a process as systemd does.
func (l *layout) stop(name string) {
	cmd := l.processes[name].cmd
	defer time.AfterFunc(recoverWithin, func() { cmd.Process.Kill() }).Stop()
	if err := errors.Join(cmd.Process.Signal(syscall.SIGTERM), cmd.Wait()); err != nil {
		l.t.Errorf("stop %s: %v", name, err)
	}
}

func (l *layout) log(name string) string {
	text, _ := os.ReadFile(filepath.Join(l.dir, name+".log"))
	return string(text)
}

func (l *layout) showLogsOnFailure(t *testing.T) {
	if !t.Failed() {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(l.processes)) {
		log := l.log(name)
		t.Logf("the end of %s.log (-artifacts keeps it):\n%s", name, log[max(0, len(log)-1500):])
	}
}

// connect returns a client of the application.
func (l *layout) connect(servers ...string) *client.Client {
	o := client.Options{Credentials: client.Credentials{Token: l.tokens["app"]}, TLS: client.TLS{CAFile: filepath.Join(l.dir, "cluster/ca.pem")}}
	for _, name := range servers {
		o.Addresses = append(o.Addresses, "kamas://"+l.processes[name].native)
	}
	c, err := client.Open(o)
	must(l.t, err)
	l.t.Cleanup(func() { c.Close() })
	return c
}

// send returns the response to a request, whatever its status.
func (l *layout) send(ctx context.Context, token, method, url, body string) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header = http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/json"}}
	return l.web.Do(r)
}

// request returns the body of a successful response.
func (l *layout) request(ctx context.Context, token, method, url, body string) (io.ReadCloser, error) {
	response, err := l.send(ctx, token, method, url, body)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		return nil, fmt.Errorf("%s: %s", response.Status, text)
	}
	return response.Body, nil
}

func (l *layout) awaitReady(node, path string) {
	eventually(l.t, startWithin, node+" is ready", func() error {
		body, err := l.request(l.t.Context(), l.tokens["admin"], http.MethodGet, l.processes[node].url+path, "")
		if err != nil {
			return err
		}
		return body.Close()
	})
}

// linesOfFeeds matches what a feeder logs about single feeds. Its role is that for the replicated
// source, since a polled feed may run in the other feeder.
var linesOfFeeds = regexp.MustCompile(`(?m)^.*" feed=.*$`)

// roleOf returns master, slave, feeder or standby; anything else is why the process has no role.
func (l *layout) roleOf(name string) string {
	if slices.Contains(feeders, name) {
		log, role, last := linesOfFeeds.ReplaceAllString(l.log(name), ""), "", -1
		for text, meaning := range map[string]string{"msg=streaming": "feeder", "standing by": "standby", "launched": "starting", "interrupted": "failing"} {
			if at := strings.LastIndex(log, text); at > last {
				role, last = meaning, at
			}
		}
		return role
	}
	ctx, cancel := context.WithTimeout(l.t.Context(), 5*time.Second)
	defer cancel()
	body, err := l.request(ctx, l.tokens["admin"], http.MethodGet, l.processes[name].url+"/stats", "")
	if err != nil {
		return err.Error()
	}
	defer body.Close()
	var stats struct{ Role string }
	if err := json.NewDecoder(body).Decode(&stats); err != nil {
		return err.Error()
	}
	return stats.Role
}

// awaitRoles waits until each node and feeder has a role, and returns their names by role.
func (l *layout) awaitRoles(t *testing.T) (roles map[string][]string) {
	t.Helper()
	eventually(t, startWithin, "all processes have their roles", func() error {
		roles = map[string][]string{}
		for _, name := range slices.Concat(nodes, feeders) {
			role := l.roleOf(name)
			roles[role] = append(roles[role], name)
		}
		if len(roles["master"]) != 1 || len(roles["slave"]) != 2 || len(roles["feeder"]) != 1 || len(roles["standby"]) != 1 {
			return fmt.Errorf("the roles are %v", roles)
		}
		return nil
	})
	return roles
}
