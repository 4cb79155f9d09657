package api_test

import (
	"strings"
	"testing"

	"bcm/api/hiding"
	"bcm/fsm"
	"bcm/fsm/command"
)

func TestLimitedUserSilencesOnlyOwnAlerts(t *testing.T) {
	v := newLimitedEnv(t).Current()
	hedi, _ := v.Users.Named("hedi")
	shop, _ := v.Clients.Get("shop")

	for object, want := range map[string]bool{
		"clients:shop":                    true,
		"tasks:till":                      true,
		"repositories:" + shop.Repository: true,
		"clients:cl1":                     false,
		"nodes:n1":                        false,
		"nodes:n2":                        false,
		"schedules:s1":                    false,
		"cluster:cluster":                 false,
	} {
		filter := hiding.For(v, hedi.ActingFor(fsm.BackupsRun))
		if err := filter.CheckChange(&command.SilenceAlert{Alert: "any:" + object}); (err == nil) != want {
			t.Errorf("%s: got %v, want it allowed: %v", object, err, want)
		}
	}
}

// No word before a name says what it is, and the second one follows a comma.
func TestErrorShowsOnlyVisibleObjects(t *testing.T) {
	v := newLimitedEnv(t).Current()
	hedi, _ := v.Users.Named("hedi")
	shop, _ := v.Clients.Get("shop")
	other, _ := v.Clients.Get("cl1")

	refusal := fsm.Errorf(fsm.Conflict, "it has data of %s", fsm.Refs{shop.Ref(), other.Ref()})
	got := hiding.For(v, hedi.ActingFor(fsm.DataRead)).RedactError(refusal, "").Error()
	if want := "shop, (hidden)"; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want %q at its end", got, want)
	}
}
