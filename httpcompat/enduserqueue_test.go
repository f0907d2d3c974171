package httpcompat

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/internal/test/testcerts"
	"github.com/kamaitachi/kamaitachi/internal/test/wait"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// queueServer is a server on which ann has a request that runs until the backend lets it leave.
type queueServer struct {
	*testing.T
	server  *Server
	backend *modelBackend
	users   *enduser.Authority
}

const searchRequest = "GET /api/v2/subjects?q=33"

func (q queueServer) check(err error) {
	q.Helper()
	if err != nil {
		q.Fatal(err)
	}
}

func startQueueServer(t *testing.T, rowsPerMinute int) queueServer {
	q, o := queueServer{T: t, backend: newModelBackend().load(t)}, quiet()
	q.backend.entered, q.backend.leave = make(chan struct{}, 100), make(chan struct{})
	q.backend.screens = []protocol.SavedScreen{{Name: "movers"}}
	users, secrets := filepath.Join(t.TempDir(), "users"), filepath.Join(t.TempDir(), "secrets")
	q.check(os.WriteFile(secrets, endUserSecret, 0o600))
	_, err := auth.Add(users, auth.NewUser{Name: "root", Roles: protocol.AllRoles})
	q.check(err)
	o.Guard, err = auth.Open(users, o.Logger)
	q.check(err)
	t.Cleanup(o.Guard.Close)
	q.users, err = enduser.Open(secrets, enduser.Limits{RequestsPerSecond: 10, RowsPerMinute: rowsPerMinute, Rows: 10, Watches: 1, Cursors: 1,
		ConcurrentRequests: 1, Wait: time.Hour}, o.Logger)
	q.check(err)
	t.Cleanup(q.users.Close)
	o.EndUsers, o.TLS, o.Rates.Query = q.users, secured, Rate{PerSecond: 0.001, Burst: 3}
	q.server, _ = start(t, q.backend, o)
	q.send("ann", searchRequest)
	<-q.backend.entered
	return q
}

func (q queueServer) send(sub, request string) *rawClient {
	token, err := enduser.Sign(endUserSecret, sub, time.Now().Add(time.Hour), "movers")
	q.check(err)
	c, body := dial(q.T, q.server.loops), "\r\n"
	if strings.HasPrefix(request, "POST") {
		body = "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{}"
	}
	c.send(fmt.Sprintf("%s HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n%s", request, token, body))
	return c
}

func (q queueServer) awaitWaiting(n int) {
	q.Helper()
	wait.Until(q, fmt.Sprint(n, " requests wait"), func() bool {
		return slices.Contains(enduser.Stats(q.users, ""), protocol.Stat{Name: "end_user_requests_waiting", Number: float64(n)})
	})
}

func (q queueServer) want(c *rawClient, status int) {
	q.Helper()
	got, err := http.ReadResponse(c.in, nil)
	q.check(err)
	defer got.Body.Close()
	if got.StatusCode != status || (got.Header.Get("Retry-After") == "") != (status == 200) {
		q.Errorf("got %s %v, want %d", got.Status, got.Header, status)
	}
}

func TestEndUsersQueueOnEveryRouteUntilTheyLeave(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("a disconnect is noticed only on Linux")
	}
	t.Run("plain", testEndUserQueue)
	secured = testcerts.Open(t, testcerts.Issue(t, t.TempDir(), "127.0.0.1"))
	t.Cleanup(func() { secured = nil })
	t.Run("TLS", testEndUserQueue)
}

func testEndUserQueue(t *testing.T) {
	q := startQueueServer(t, 1000)
	var leaving []*rawClient
	for _, r := range apiRoutes {
		if r.endUsers != nil {
			leaving = append(leaving, q.send("ann", r.method+" "+strings.Replace(r.path, nameParameter, "movers", 1)))
		}
	}
	patient := q.send("ann", searchRequest)
	q.check(patient.nc.CloseWrite())
	q.awaitWaiting(len(leaving) + 1)
	bob := q.send("bob", searchRequest) // the shared rate limit has room only if the waiting requests do not count
	wait.Until(t, "bob's request runs", func() bool { return len(q.backend.entered) == 1 })
	for _, c := range leaving {
		c.nc.Close()
	}
	q.awaitWaiting(1)
	close(q.backend.leave)
	q.want(bob, 200)
	q.want(patient, 200)
}

func TestEndUsersGainNoRowsByQueueing(t *testing.T) {
	q := startQueueServer(t, 1)
	second := q.send("ann", searchRequest)
	q.awaitWaiting(1)
	close(q.backend.leave)
	q.want(second, 429)
}

func TestEndUsersLeaveTheirQueuesDuringADrain(t *testing.T) {
	q := startQueueServer(t, 1000)
	defer close(q.backend.leave)
	second := q.send("ann", searchRequest)
	q.server.handler.endStreams()
	q.want(second, 503)
}
