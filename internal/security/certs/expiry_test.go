package certs_test

import (
	"os"
	"slices"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/internal/security/certs"
)

func TestExpiriesFollowTheCertificatesInUse(t *testing.T) {
	dir := t.TempDir()
	own, etcd := files(dir, "node"), files(dir, "etcd")
	own.ClientCA = own.CA
	renew := func(days time.Duration) int64 {
		until := time.Now().Add(days * 24 * time.Hour)
		for _, file := range []string{own.Cert, own.Key, etcd.Cert, etcd.Key} {
			os.Remove(file)
		}
		issue(t, dir, "node", "localhost", certs.StartEarly(), until)
		issue(t, dir, "etcd", "localhost", certs.StartEarly(), until)
		return until.Unix()
	}
	first := renew(3)
	s, err := certs.Open(certs.Options{Files: own})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := certs.Client(etcd); err != nil {
		t.Fatal(err)
	}
	check := func(when string, want int64) {
		t.Helper()
		got := map[string][]int64{}
		for _, e := range certs.Expiries(s) {
			got[e.File] = append(got[e.File], e.NotAfter)
		}
		if !slices.Equal(got[own.Cert], []int64{want}) || !slices.Equal(got[etcd.Cert], []int64{want}) || len(got[own.CA]) != 1 {
			t.Errorf("%s: %v, want %d and the CA once", when, got, want)
		}
	}
	check("at the start", first)
	second := renew(90)
	if err := s.Reload(); err != nil {
		t.Fatal(err)
	}
	check("after a renewal", second)
	renew(200)
	os.Remove(own.Key)
	os.Remove(etcd.Key)
	if s.Reload() == nil {
		t.Fatal("a certificate was loaded without its key")
	}
	check("after a failed renewal", second)
}
