package machine_test

import (
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestRefusalsDisplaceOnlyTheirAuthorsRefusals(t *testing.T) {
	env := fsmtest.Populated(t)

	refuse := func(user string) {
		env.MustApply("system:audit", &command.RecordRequest{User: user, Action: fsm.RefusalAction, Detail: "no right"})
	}

	refuse("ada")
	others := env.View().Events.Len()
	for range fsm.MaxRefusals + 100 {
		refuse("eve")
	}

	v := env.View()
	got, want := v.Events.Len(), others+fsm.MaxRefusals
	if got != want ||
		v.CountEvents(fsm.SideTrail("user:ada")) != 1 {
		t.Errorf("got %d rows, want %d with that of ada", got, want)
	}
	if _, broken := v.VerifyChain(); broken != "" {
		t.Errorf("the chain is broken at %s", broken)
	}
}
