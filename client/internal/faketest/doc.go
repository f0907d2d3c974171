// Package faketest tests a service against a fake of the SDK, as client/README.md shows. Its tests
// import no server.
package faketest
