// Package etcdv3test holds the tests of package etcdv3. They start real nodes, and are kept apart
// so that the go.sum of an application does not list the server's dependencies.
package etcdv3test
