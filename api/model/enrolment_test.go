package model

import (
	"path"
	"strings"
	"testing"

	"bcm/agent/backup/exclude"
)

func TestDefaultExcludesKeepWhatServicesNeed(t *testing.T) {
	list, err := exclude.New(defaultExcludes(), []exclude.Root{{Path: "/"}})
	if err != nil {
		t.Fatal(err)
	}

	for name, want := range map[string]bool{
		"tmp/":                             false,
		"run/":                             false,
		"var/tmp/":                         false,
		"var/cache/bind/db.example":        false,
		"var/cache/debconf/config.dat":     false,
		"var/cache/apt/archives/partial/":  false,
		"var/cache/pbuilder/result/my.deb": false,
		"srv/app/tmp/pids/":                false,
		"media/disk/photo.jpg":             false,

		"tmp/x/y":                                true,
		"var/cache/apt/archives/a.deb":           true,
		"var/cache/dnf/base-1f/packages/a.rpm":   true,
		"var/cache/zypp/packages/oss/arch/a.rpm": true,
	} {
		got := false
		for at := path.Clean(name); at != "."; at = path.Dir(at) {
			got = got || list.Excludes("/", at, at != name)
		}

		if got != want {
			t.Errorf("%s: left out is %v, want %v", name, got, want)
		}
	}

	if notes := strings.Join(list.Notes(), "\n"); strings.Contains(notes, "restored machine") {
		t.Errorf("the log complains about the defaults: %s", notes)
	}
}
