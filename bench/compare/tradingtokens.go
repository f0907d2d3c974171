package compare

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/internal/term/child"
	"github.com/kamaitachi/kamaitachi/protocol"
)

const savedList = "watchlist"

// guardedNode is a node of the trading day that requires tokens, with the saved screen savedList.
type guardedNode struct {
	*tradingNode
	token  string // of the users file
	secret []byte // for the tokens of end users
}

// guardedNode returns that node, which is started on first use.
func (l *lab) guardedNode(ctx context.Context) (*guardedNode, error) {
	if l.guarded != nil {
		return l.guarded, nil
	}
	open, err := l.tradingNode(ctx) // describes the market without credentials
	if err != nil {
		return nil, err
	}
	dir, err := l.copyMarket(ctx, marketSize{subjects: l.o.Subjects})
	if err != nil {
		return nil, err
	}
	token, secret, settings, err := l.newCredentials()
	if err != nil {
		return nil, err
	}
	g := &guardedNode{token: token, secret: secret}
	n, err := l.runNodeAs(ctx, &l.closers, child.NodeArgs(dir, append(settings, tradingLimits...)...), token)
	if err != nil {
		return nil, err
	}
	n.market = open.market
	if g.tradingNode, err = newTradingNode(ctx, n); err != nil {
		return nil, err
	}
	saved := protocol.SavedScreen{Name: savedList, Screen: *watchlist{columns: liveColumns}.asScreen()}
	saved.Screen.Table = ""
	if _, err := n.sdk.PutTables(ctx, &protocol.PutTables{Tables: []protocol.Table{{Name: dailyTable, Screens: []protocol.SavedScreen{saved}}}}); err != nil {
		return nil, err
	}
	l.guarded = g
	return g, n.awaitIdle(ctx)
}

// newCredentials returns the token of a user with all roles, a secret for the tokens of end users,
// and the settings with which a node accepts both.
func (l *lab) newCredentials() (token string, secret []byte, settings []string, err error) {
	users, secrets := l.newDir("users"), l.newDir("secret")
	roles := protocol.RoleRead | protocol.RoleWrite | protocol.RoleAdmin | protocol.RoleMonitor | protocol.RolePeer
	if token, err = auth.Add(users, auth.NewUser{Name: "service", Roles: roles}); err != nil {
		return "", nil, nil, err
	}
	secret = []byte(rand.Text() + rand.Text())
	return token, secret, []string{"auth.users_file=" + users, "auth.jwt_secret_file=" + secrets}, os.WriteFile(secrets, secret, 0o600)
}

// sharedStream is the stream of trading-sse with the token of the users file.
func (g *guardedNode) sharedStream(ctx context.Context, c *crowd, some []follower) (func() error, error) {
	c.web.token = g.token
	return v2Stream(ctx, c, some)
}

// endUserStream watches a single list as a new end user.
func (g *guardedNode) endUserStream(ctx context.Context, c *crowd, some []follower) (_ func() error, err error) {
	if c.web.token, err = enduser.Sign(g.secret, rand.Text(), time.Now().Add(time.Hour), savedList); err != nil {
		return nil, err
	}
	const request = `{"watches":[{"id":"0","screen":{"saved":%q,"universe":{"subjects":["%s"]}}}]}`
	body, err := c.web.open(ctx, "/api/v2/watch", fmt.Sprintf(request, savedList, strings.Join(some[0].subjects, `","`)))
	return func() error { return c.readSSE(body, some) }, err
}

const sharedTokenLabel = "one shared token"

// tokenWatches returns the load of trading-sse on the guarded node.
func tokenWatches(label string) side {
	return sideFunc{label, func(ctx context.Context, t *trial) (meter, error) {
		g, err := t.guardedNode(ctx)
		if err != nil {
			return nil, err
		}
		load := watchLoad{lists: someLists, stream: g.endUserStream, node: g.tradingNode}
		if label == sharedTokenLabel {
			load.stream = g.sharedStream
		}
		return g.lessTicks(t.schedule(), load.ticking(t, g.Process, t.schedule())), load.warm(ctx, t, g.Process)
	}}
}
