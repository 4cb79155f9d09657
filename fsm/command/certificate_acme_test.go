package command_test

import (
	"strings"
	"testing"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

const acmeDirectory = "https://ca.example/dir"

// recordACME records a result of requesting a certificate for two domains.
func recordACME(env *fsmtest.Env, cmd command.RecordACME) fsm.ACME {
	env.T.Helper()
	cmd.Directory = acmeDirectory
	cmd.Domains = []string{"a.example.org", "b.example.org"}
	env.MustApply("system:acme", &cmd)
	return env.View().ACME()
}

func TestExternalAuthority(t *testing.T) {
	env := fsmtest.Populated(t)
	is := env.View().ACME()
	if is.Directory != "" || is.DueAt() != 0 {
		t.Fatalf("before all: got %+v, want no Directory and is.DueAt() 0", is)
	}

	is = recordACME(env, command.RecordACME{RequestStarted: true})
	if is.DueAt() != env.Now.Add(command.ACMEMinDelay) || is.Failures != 0 {
		t.Errorf("a try that is broken off is not made again at once: got %+v, want is.DueAt() %v and Failures 0",
			is, env.Now.Add(command.ACMEMinDelay))
	}
	is = recordACME(env, command.RecordACME{Account: []byte("sealed"), Tokens: map[string]string{"a.example.org": "t"}})
	switch {
	case string(is.Account) != "sealed":
		t.Errorf("the account: is.Account = %q, want sealed", string(is.Account))
	case is.Tokens["a.example.org"] != "t":
		t.Errorf("the account: is.Tokens[a.example.org] = %q, want t", is.Tokens["a.example.org"])
	case is.RetryAt == 0:
		t.Error("the account: is.RetryAt is 0, want a value")
	}

	is = recordACME(env, command.RecordACME{Error: strings.Repeat("x", 2*fsm.MaxMessage)})
	switch {
	case is.Failures != 1:
		t.Errorf("after a failure: is.Failures = %v, want 1", is.Failures)
	case len(is.Error) > fsm.MaxMessage:
		t.Errorf("after a failure: len(is.Error) = %v, want at most %v", len(is.Error), fsm.MaxMessage)
	case len(is.Tokens) > 0:
		t.Errorf("after a failure: is.Tokens = %v, want none", is.Tokens)
	case is.DueAt() != env.Now.Add(command.ACMEMinDelay):
		t.Errorf("after a failure: is.DueAt() = %v, want %v", is.DueAt(), env.Now.Add(command.ACMEMinDelay))
	}

	until := env.Now.Add(48 * time.Hour)
	is = recordACME(env, command.RecordACME{Error: "x", NotBefore: until})
	if is.Failures != 2 || is.DueAt() != until {
		t.Errorf("an authority that says when: got %+v, want Failures 2 and is.DueAt() %v", is, until)
	}

	cert := env.PairFor("p1").Certificate
	is = recordACME(env, command.RecordACME{Certificate: &cert})
	switch {
	case is.Failures != 0:
		t.Errorf("signed: is.Failures = %v, want 0", is.Failures)
	case is.Error != "":
		t.Errorf("signed: is.Error = %q, want none", is.Error)
	case is.Certificate.Directory != acmeDirectory:
		t.Errorf("signed: is.Certificate.Directory = %q, want %q", is.Certificate.Directory, acmeDirectory)
	case is.DueAt() != cert.NotBefore+(cert.NotAfter-cert.NotBefore)/3*2:
		t.Errorf("signed: is.DueAt() = %v, want %v", is.DueAt(), cert.NotBefore+(cert.NotAfter-cert.NotBefore)/3*2)
	}

	is = recordACME(env, command.RecordACME{Error: "x"})
	if is.Certificate == nil || is.Failures != 1 {
		t.Errorf("a failure takes the certificate: %+v", is)
	}

	env.MustApply("system:acme", &command.RecordACME{Directory: acmeDirectory, Domains: []string{"c.example.org"}})
	is = env.View().ACME()
	switch {
	case is.Certificate != nil:
		t.Errorf("other domains: is.Certificate = %+v, want nil", is.Certificate)
	case is.Failures != 0:
		t.Errorf("other domains: is.Failures = %v, want 0", is.Failures)
	case string(is.Account) != "sealed":
		t.Errorf("other domains: is.Account = %q, want sealed", string(is.Account))
	}

	env.MustApply("system:acme", &command.RecordACME{
		Directory: "https://other.example/dir",
		Domains:   []string{"c.example.org"},
	})

	if is = env.View().ACME(); is.Account != nil {
		t.Errorf("another authority: got %+v, want no Account", is)
	}

	for what, bad := range map[string]*command.RecordACME{
		"nobody":      {Domains: []string{"x"}},
		"for nothing": {Directory: acmeDirectory},
		"half a pair": {
			Directory:   acmeDirectory,
			Domains:     []string{"x"},
			Certificate: &fsm.Certificate{PEM: []byte("x")},
		},
	} {
		if _, err := env.Try("system:acme", bad); fsm.CodeOf(err) != fsm.Invalid {
			t.Errorf("%s: got %v, want the code %q", what, err, fsm.Invalid)
		}
	}

	_, err := env.Try("user:root", &command.RecordACME{Directory: acmeDirectory, Domains: []string{"x"}})
	if fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("by a user: got %v, want the code %q", err, fsm.Denied)
	}
	if _, err := env.Try("user:root", &command.PutSetting{Name: fsm.ACMESetting}); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("as a whole: got %v, want the code %q", err, fsm.Denied)
	}

	var last time.Duration
	for failures := range 40 {
		pause := command.ACMERetryDelay(failures + 1)
		switch {
		case pause < last:
			t.Errorf("after %d failures: pause = %v, want at least %v", failures+1, pause, last)
		case pause < command.ACMEMinDelay:
			t.Errorf("after %d failures: pause = %v, want at least %v", failures+1, pause, command.ACMEMinDelay)
		case pause > command.ACMEMaxDelay:
			t.Errorf("after %d failures: pause = %v, want at most %v", failures+1, pause, command.ACMEMaxDelay)
		}
		last = pause
	}
}
