package hiding_test

import (
	"testing"

	"bcm/api/hiding"
	"bcm/api/resttest"
	"bcm/fsm"
)

func TestRowIsHiddenWithWhatItMentions(t *testing.T) {
	env := resttest.WithHiddenObjects(t)
	v, err := env.View(t.Context(), fsm.Local())
	if err != nil {
		t.Fatal(err)
	}

	eve, _ := v.Users.Named("eve")
	filter := hiding.For(v, eve)

	for id, want := range map[string]bool{"c1": true, "h-client-repository": false, "gone": false, "": false} {
		mentions := []fsm.ObjectRef{{Noun: "repositories", ID: id}}
		for _, row := range []any{&fsm.Approval{Mentions: mentions}, &fsm.Event{Mentions: mentions}} {
			if got := filter.Sees(row); got != want {
				t.Errorf("%T that mentions repository %q: visible is %v, want %v", row, id, got, want)
			}
		}
	}

	old := &fsm.Event{Action: "bucket.remove", Detail: "it gives up bucket b, which has data of repository hush-client"}
	if filter.Sees(old) {
		t.Error("an old audit row that names a hidden repository is visible")
	}
}
