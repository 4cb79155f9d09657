package clusterapi_test

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"bcm/api/clusterapi"
	"bcm/api/rest"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki/kit"
)

func TestRecoveryKitNeedsPassphrase(t *testing.T) {
	env := resttest.New(t)
	key, err := kit.NewKey(resttest.KitPhrase)
	if err != nil {
		t.Fatal(err)
	}

	body := resttest.JSONOf(t, clusterapi.RecoveryKitInput{
		Recipient: key.Recipient,
		Identity:  key.Identity,
		Proof:     key.Proof(),
	})
	rec := env.Ask(t, "POST", "/v1/cluster/recovery-kit", body)
	switch {
	case rec.Code != 200:
		t.Fatalf("status %d, want 200: %s", rec.Code, rec.Body)
	case rec.Header().Get("Content-Type") != rest.BinaryType:
		t.Fatalf("Content-Type = %q, want %q", rec.Header().Get("Content-Type"), rest.BinaryType)
	case bytes.Contains(rec.Body.Bytes(), []byte("hidden")):
		t.Fatal("the kit contains plain text, want it encrypted")
	}

	f, err := kit.Read(rec.Body)
	if err != nil {
		t.Fatal(err)
	}
	c, state, err := f.Open(key)
	if err != nil {
		t.Fatal(err)
	}
	defer state.Close()

	v, err := fsm.ReadSnapshot(state)
	if err != nil || v.Digest() != c.Digest {
		t.Errorf("the state in the kit: got %v, want no error and v.Digest() %q", err, c.Digest)
	}
	said := env.Ask(t, "GET", "/v1/events?action=recovery.kit", "").Body.String()
	if !strings.Contains(said, "user:admin") {
		t.Errorf("the audit trail does not name the user: got %s, want %q in it", said, "user:admin")
	}

	env.Must(t, "system:test", &command.CreateUser{
		ID:       "u-ada",
		Name:     "ada",
		Groups:   []string{fsm.Administrators},
		Password: resttest.AdminHash(),
	})

	ada := "Bearer " + env.SpeaksFor(t, "u-ada")
	if rec := env.Ask(t, "POST", "/v1/cluster/recovery-kit", body, "Authorization", ada); rec.Code != 403 {
		t.Errorf("an administrator without the right gets status %d, want 403", rec.Code)
	}

	open := resttest.JSONOf(t, clusterapi.RecoveryKitInput{Recipient: key.Recipient, Identity: []byte(key.Secret())})
	rec = env.Ask(t, "POST", "/v1/cluster/recovery-kit", open)
	if rec.Code != 422 && rec.Code != 400 {
		t.Errorf("an unencrypted private key gets status %d: %s", rec.Code, rec.Body)
	}
}

func TestStateCopiesAreShown(t *testing.T) {
	env := resttest.New(t)
	const path = "/v1/cluster/state-copies"
	alerts := func(want string) {
		t.Helper()
		if said := env.Ask(t, "GET", "/v1/alerts", "").Body.String(); !strings.Contains(said, want) {
			t.Errorf("the alerts lack %q: got %s, want %q in it", want, said, want)
		}
	}

	status := func(want string) map[string]any {
		t.Helper()
		got := env.Want(t, 200, "GET", path, "")
		if got["status"] != want {
			t.Errorf("%v, want status %s", got, want)
		}

		return got
	}

	status("off")
	alerts("no_state_copies")
	key, err := kit.NewKey(resttest.KitPhrase)
	if err != nil {
		t.Fatal(err)
	}

	input := clusterapi.StateKeyInput{
		Recipient: key.Recipient,
		Identity:  key.Identity,
		Secret:    "AGE-SECRET-KEY-1NONSENSE",
	}

	rec := env.Ask(t, "PATCH", path, resttest.JSONOf(t, clusterapi.StateCopiesChange{Key: &input}))
	if rec.Code < 400 || strings.Contains(rec.Body.String(), "NONSENSE") {
		t.Errorf("an invalid private key gets status %d: got %s, want status at least 400 and no %q in the body",
			rec.Code, rec.Body, "NONSENSE")
	}

	input.Secret = key.Secret()
	every := "2h"
	got := env.Want(t, 200, "PATCH", path, resttest.JSONOf(t, clusterapi.StateCopiesChange{Key: &input, Every: &every}))
	switch {
	case got["status"] != "waiting":
		t.Errorf("got.status = %v, want waiting", got["status"])
	case got["every"] != "2h0m0s":
		t.Errorf("got.every = %v, want 2h0m0s", got["every"])
	case strings.Contains(resttest.JSONOf(t, got), "AGE-SECRET"):
		t.Errorf("the answer = %q, want it without AGE-SECRET", resttest.JSONOf(t, got))
	}
	if strings.Contains(string(env.Current().Setting(fsm.StateCopiesSetting)), "AGE-SECRET") {
		t.Error("the private key is stored unencrypted")
	}

	env.Must(t, "system:state", &command.RecordStateCopy{
		Recipient: key.Recipient,
		Copy:      &fsm.StateCopy{Name: "c1", Bytes: 5, Storages: []string{"m1"}},
	})

	env.Must(t, "system:state", &command.RecordRehearsal{
		Recipient: key.Recipient,
		Rehearsal: fsm.StateRehearsal{Copy: "c1"},
	})

	status("good")
	env.Must(t, "system:state", &command.RecordRehearsal{
		Recipient: key.Recipient,
		Rehearsal: fsm.StateRehearsal{Copy: "c1", Error: "it is broken"},
	})

	status("failing")
	alerts("rehearsal_failed")
	metrics := env.Ask(t, "GET", "/metrics", "").Body.String()
	for _, want := range []string{
		"bcm_state_copies_enabled 1",
		"bcm_state_copy_bytes 5",
		"bcm_rehearsal_failures 1",
		"bcm_state_copy_overdue_timestamp_seconds ",
	} {
		if !strings.Contains(metrics, want) {
			t.Errorf("the metrics lack %s", want)
		}
	}

	env.Tick(7 * time.Hour)
	alerts("state_copy_overdue")
}
