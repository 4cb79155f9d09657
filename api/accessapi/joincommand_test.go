package accessapi_test

import (
	"strings"
	"testing"

	"bcm/api/resttest"
)

func TestLineForANewMachine(t *testing.T) {
	env := resttest.Populated(t)
	for body, want := range map[string]string{
		`{"roles":["backup-manager"]}`:                           "$f --roles backup-manager",
		`{"roles":["cluster-manager"],"node":"m-2"}`:             "$f --name m-2 --roles cluster-manager",
		`{"roles":["backup-storage"],"node":"a b","disk":"/$x"}`: "'a b' --roles backup-storage --disk '/$x'",
	} {
		line, _ := env.Want(t, 201, "POST", "/v1/join-tokens", body)["install_command"].(string)
		if !strings.HasSuffix(line, want) {
			t.Errorf("%s: got %q, want it to end with %q", body, line, want)
		}
	}

	lasting := env.Want(t, 201, "POST", "/v1/join-tokens", `{"roles":["backup-manager"],"lasting":true}`)
	if line, _ := lasting["install_command"].(string); line != "" {
		t.Errorf("a lasting secret would stay in the shell's history: %s", line)
	}
}

func TestRefusedLineForANewMachine(t *testing.T) {
	env := resttest.Populated(t)
	for body, status := range map[string]int{
		`{"roles":["backup-manager"],"disk":"/mnt/usb"}`:    422,
		`{"roles":["backup-storage"],"disk":"usb"}`:         422,
		`{"roles":["backup-storage"],"node":"st","uses":2}`: 422,
		`{"roles":["backup-storage"],"node":"--recover"}`:   422,
		`{"roles":["backup-storage"],"node":"storage-1"}`:   409,
	} {
		env.Want(t, status, "POST", "/v1/join-tokens", body)
	}
}
