// Package clienttest holds the tests and the runnable examples of package client.
//
// They use real nodes and the server's event loops. go mod tidy records the modules that the tests
// of an imported package need, so inside package client they would put the server's dependencies
// into the go.sum of every application.
package clienttest
