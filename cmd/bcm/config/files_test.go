package config

import (
	"encoding/base64"
	"path/filepath"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
)

// Files saved by a Windows editor work like others.
func TestWindowsTextFiles(t *testing.T) {
	t.Parallel()

	dir := t.TempDir()
	file := func(text string) string {
		return bcmtest.WriteFile(t, filepath.Join(dir, "file"), "\uFEFF"+strings.ReplaceAll(text, "\n", "\r\n"))
	}
	for _, text := range []string{
		"Wilde-Katze-41-baum",
		"Wilde-Katze-41-baum \n",
		"Wilde-Katze-41-baum\n# of the first administrator\n",
	} {
		password, made, err := InitialAdminPassword(file(text))
		if err != nil || made || password != "Wilde-Katze-41-baum" {
			t.Errorf("%q: %q, %v, %v", text, password, made, err)
		}
	}

	if _, _, err := InitialAdminPassword(file("\nWilde-Katze-41-baum\n")); err == nil {
		t.Error("a password in the second line was accepted")
	}

	key := strings.Repeat("k", 32)
	cluster, got, err := ReadGossipKey(file("c1 " + base64.StdEncoding.EncodeToString([]byte(key)) + "\n"))
	if err != nil || cluster != "c1" || string(got) != key {
		t.Errorf("%q, %q, %v", cluster, got, err)
	}

	c := Default()
	err = c.readFile(file("name: Büro-1\nslots: 7\n"))
	if err != nil || c.Name != "Büro-1" || c.Slots != 7 {
		t.Errorf("%+v, %v", c, err)
	}
}
