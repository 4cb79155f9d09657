package rest_test

import (
	"bytes"
	"crypto/sha256"
	"testing"

	"bcm/api/problem"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
	"bcm/pki"
)

const (
	firstPassword  = "correct horse battery"
	secondPassword = "staple of the second horse"
)

// createEve creates a user in a request with a fixed id, and returns the response.
func createEve(t *testing.T, env *resttest.Env, status int, password string) map[string]any {
	t.Helper()
	return env.Want(t, status, "POST", "/v1/users", resttest.LoginBody("eve", password), problem.RequestHeader, "mine")
}

// storedFingerprint returns the fingerprint that the state has for the request of createEve.
func storedFingerprint(t *testing.T, env *resttest.Env, user string) []byte {
	t.Helper()
	answer, ok := env.Current().Requests.Get("user:" + user + "/mine")
	if !ok {
		t.Fatal("the state has no answer to the request")
	}

	return answer.Sum
}

func TestSecondPasswordChangeIsNoRetry(t *testing.T) {
	env := resttest.New(t)
	session := "Bearer " + env.Login(t, "admin", resttest.AdminPassword)
	change := func(status int, id, old, password string) map[string]any {
		t.Helper()
		body := `{"old_password":"` + old + `","new_password":"` + password + `"}`
		return env.Want(t, status, "POST", "/v1/me/password", body, "Authorization", session, problem.RequestHeader, id)
	}

	change(204, "mine", resttest.AdminPassword, firstPassword)
	change(204, "mine", resttest.AdminPassword, firstPassword) // after a lost response
	if got := change(422, "mine", firstPassword, secondPassword); got["code"] != string(fsm.Mismatch) {
		t.Errorf("got %v, want the code %s", got, fsm.Mismatch)
	}

	change(204, "another", firstPassword, secondPassword)
	env.Login(t, "admin", secondPassword)
}

func TestRetryNeedsTheSameSecret(t *testing.T) {
	env := resttest.New(t)
	createEve(t, env, 201, firstPassword)
	createEve(t, env, 201, firstPassword)

	if got := createEve(t, env, 422, secondPassword); got["code"] != string(fsm.Mismatch) {
		t.Errorf("got %v, want the code %s", got, fsm.Mismatch)
	}
}

// A snapshot doesn't contain the cluster key, so its fingerprints can't confirm a guessed password.
func TestFingerprintOfASecretNeedsTheClusterKey(t *testing.T) {
	one, other := resttest.New(t), resttest.New(t)
	cfg := other.API.Config
	cfg.Key = pki.Key{9}
	other.Rebuild(t, cfg)

	createEve(t, one, 201, firstPassword)
	createEve(t, other, 201, firstPassword)

	if sum := storedFingerprint(t, one, "admin"); bytes.Equal(sum, storedFingerprint(t, other, "admin")) {
		t.Errorf("got the fingerprint %x with both keys, want different ones", sum)
	}
}

// A retry may reach a manager of the previous release, or arrive after the format was raised.
func TestRetryDuringARollingUpgrade(t *testing.T) {
	env := resttest.New(t)
	env.State = fsmtest.AtFormat(t, fsm.Previous).State
	env.Token = env.SpeaksFor(t, "u-root")

	created := createEve(t, env, 201, firstPassword)
	asBefore := sha256.Sum256([]byte("POST\x00/v1/users\x00\x00\x00" + `{"name":"eve","password":""}`))
	if got := storedFingerprint(t, env, "root"); !bytes.Equal(got, asBefore[:16]) {
		t.Errorf("got the fingerprint %x, want %x, which 0.13.0 computes", got, asBefore[:16])
	}

	upgraded := &command.ReportNode{ID: "m1", Addresses: fsm.Addresses{Member: "m1:7444"}, Understands: fsm.Version}
	env.Must(t, "node:m1", upgraded)
	env.Must(t, "plan:members", &command.RaiseVersion{To: fsm.Version})

	if retried := createEve(t, env, 201, firstPassword); retried["id"] != created["id"] {
		t.Errorf("the retry returned %v, want %v", retried, created)
	}
}
