// Package oteltracetest holds the tests of package oteltrace. They start a real node and a gateway,
// and are kept apart so that the go.sum of an application does not list the server's dependencies.
package oteltracetest
