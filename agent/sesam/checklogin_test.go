package sesam_test

import (
	"errors"
	"strings"
	"testing"

	"bcm/agent/sesam/rest"
	"bcm/fsm"
	"bcm/internal/test/testenv"
)

func TestCheckLogin(t *testing.T) {
	t.Parallel()

	s := startServer(t)
	cert, err := rest.Probe(t.Context(), s.URL)
	if err != nil {
		t.Fatal(err)
	}

	nobody := "https://" + testenv.ReserveAddress(t)
	right := fsm.ServerAccess{
		Address:     s.URL,
		Account:     "Administrator",
		Password:    "sesam",
		Fingerprint: cert.Fingerprint,
	}

	for name, c := range map[string]struct {
		change func(to *fsm.ServerAccess)
		want   error
	}{
		"right":           {func(*fsm.ServerAccess) {}, nil},
		"wrong password":  {func(to *fsm.ServerAccess) { to.Password = "wrong" }, rest.ErrLogin},
		"unknown account": {func(to *fsm.ServerAccess) { to.Account = "nobody" }, rest.ErrLogin},
		"another certificate": {
			func(to *fsm.ServerAccess) { to.Fingerprint = strings.Repeat("ab", 32) },
			rest.ErrFingerprint,
		},
		"nothing listens": {func(to *fsm.ServerAccess) { to.Address = nobody }, rest.ErrUnreachable},
	} {
		to := right
		c.change(&to)
		if err := rest.CheckLogin(t.Context(), to); !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}
