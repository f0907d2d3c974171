// Package etcdauth enables authentication in the etcd of a test.
package etcdauth

import (
	"crypto/tls"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// The users that Enable creates. All have the same password.
const (
	Writer   = "writer" // may read and write below /kamaitachi/
	Reader   = "reader" // may read there
	Password = "s3cret #pass"
)

// Enable creates the users and enables authentication; config is nil without TLS. It returns a
// client of the user root, which is closed when the test ends.
func Enable(t *testing.T, endpoint string, config *tls.Config) *clientv3.Client {
	t.Helper()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, TLS: config, Username: "root", Password: Password, Logger: zap.NewNop()})
	must(c, err)
	t.Cleanup(func() { c.Close() })
	ctx := t.Context()
	for _, name := range []string{"root", Writer, Reader} {
		must(c.RoleAdd(ctx, name))
		must(c.UserAdd(ctx, name, Password))
		must(c.UserGrantRole(ctx, name, name))
	}
	const prefix = "/kamaitachi/"
	end := clientv3.GetPrefixRangeEnd(prefix)
	must(c.RoleGrantPermission(ctx, Writer, prefix, end, clientv3.PermissionType(clientv3.PermReadWrite)))
	must(c.RoleGrantPermission(ctx, Reader, prefix, end, clientv3.PermissionType(clientv3.PermRead)))
	must(c.AuthEnable(ctx))
	return c
}
