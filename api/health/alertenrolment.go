package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// checkEnrolments reports the machines that have not joined in time. Most have no client yet, so no other
// check knows of them.
func (a *collector) checkEnrolments() {
	byMachine := make(map[string][]*fsm.Token)
	for t := range a.View.Tokens.By("kind", string(fsm.JoinToken)) {
		if name := a.View.AwaitedMachine(t); name != "" {
			byMachine[name] = append(byMachine[name], t)
		}
	}

	for name, tokens := range byMachine {
		first := slices.MinFunc(tokens, func(a, b *fsm.Token) int { return cmp.Compare(a.ExpiresAt, b.ExpiresAt) })
		if first.ExpiresAt > table.At(a.Now) {
			continue
		}

		var ids []string
		for _, t := range tokens {
			ids = append(ids, t.ID)
		}

		a.add(problem{
			severity: warning,
			kind:     "client_not_joined",
			impact:   ImpactAtRisk,
			object:   model.ObjectOf(a.View.Tokens.Name(), first.ID, name),
			since:    first.ExpiresAt,
			harm:     name + " doesn't back itself up",
			cause:    "It had not joined when its enrolment expired at " + a.formatTime(first.ExpiresAt),
			nextStep: fmt.Sprintf(`If it needs no agent, run "bcm token revoke %s". `+
				"Otherwise enrol it again with the same options, and run the command on it", strings.Join(ids, " ")),
			command: "bcm client enroll " + shellQuote(name),
		})
	}
}
