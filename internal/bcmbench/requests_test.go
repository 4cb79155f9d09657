package main

import (
	"strings"
	"testing"
)

// Without the module proxy, the report says why the comparison is missing.
func TestWithoutEtcd(t *testing.T) {
	t.Setenv("GOPROXY", "off")
	t.Setenv("GOMODCACHE", t.TempDir())
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	var b bench
	if e := b.startEtcd(t.Context()); e != nil {
		t.Fatal("a cluster was started")
	}

	var printed strings.Builder
	b.report.Print(&printed)
	notes := printed.String()
	if !strings.Contains(notes, "SKIPPED the comparison with etcd") || !strings.Contains(notes, "could not be built") {
		t.Fatalf("the report says %q", notes)
	}
}
