package main

import (
	"fmt"
	"io"
	"path/filepath"
	"testing"
)

func TestDataPort(t *testing.T) {
	dir, caDir := t.TempDir(), t.TempDir()
	files, caFile := certLocationIn(dir), certLocationIn(caDir).Certificate
	args := []string{
		"--data-listen=127.0.0.1:0", "--ready-file=" + filepath.Join(dir, "ready"),
		"--data-cert=" + files.Certificate, "--data-key=" + files.Key, "--data-ca=" + caFile,
	}

	env := newTestEnv(t, args...)
	if err := env.announce(io.Discard); err != nil {
		t.Fatal(err)
	}

	address := env.opt.lastReadyLine().DataAddress
	wantServed := func(certificate, ca string) {
		t.Helper()
		env.get(controlPath + "status").wantMembers(fmt.Sprintf(`{"data_ca":%q}`, ca))
		if got := env.fingerprintAt(address); got != certificate {
			t.Errorf("got the certificate %s, want %s", got, certificate)
		}
	}

	selfSigned := env.fingerprintAt(address)
	first, ca := writePair(t, dir), writePair(t, caDir)
	wantServed(selfSigned, "")
	env.prepare(controlPath + "reload {}")
	wantServed(first, ca)

	second := writePair(t, dir)
	write(t, caFile, "no certificate")
	env.post(controlPath+"reload", "").wantError(400, "CLIENT_ERROR_BAD_REQUEST")
	wantServed(first, ca)

	env.end()
	env = newTestEnv(t, args...)
	wantServed(second, "")
}
