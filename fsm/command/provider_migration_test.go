package command_test

import (
	"slices"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestUpgradeLocksNoProviderOut(t *testing.T) {
	env := fsmtest.AtFormat(t, 13)
	env.MustApply("user:root",
		&command.PutProvider{
			ID: "sso", Name: "sso", Settings: fsm.ProviderSettings{Issuer: "https://a", ClientID: "b"},
		},
		&command.UpdateGroup{ID: "operators", Claims: &[]string{"sso=ops"}, RequireFactor: new(true)})
	env.Upgrade()

	if p, _ := env.View().Providers.Get("sso"); !slices.Equal(p.Factors, []string{fsm.AnyFactor}) {
		t.Errorf("got the factors %q, want them left to the provider", p.Factors)
	}
}
