package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/api/alerttype"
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
		slices.SortFunc(tokens, func(a, b *fsm.Token) int { return cmp.Compare(endOfToken(a), endOfToken(b)) })
		if endOfToken(tokens[0]) <= table.At(a.Now) {
			a.add(a.missedEnrolment(name, tokens))
		}
	}
}

func endOfToken(t *fsm.Token) table.Time {
	if t.Revoked {
		return min(t.UpdatedAt, t.ExpiresAt)
	}
	return t.ExpiresAt
}

// missedEnrolment describes a machine. Its tokens are sorted by their end.
func (a *collector) missedEnrolment(name string, tokens []*fsm.Token) problem {
	var ids []string
	for _, t := range tokens {
		ids = append(ids, t.ID)
	}

	first := tokens[0]
	p := problem{
		severity: warning,
		kind:     alerttype.ClientNotJoined,
		impact:   ImpactAtRisk,
		object:   model.ObjectOf(a.View.Tokens.Name(), first.ID, name),
		since:    endOfToken(first),
		harm:     name + " is not in the grid, so it doesn't back itself up",
		cause:    "Its enrolment expired at " + a.formatTime(first.ExpiresAt),
		nextStep: fmt.Sprintf(`If it needs no agent, run "bcm token revoke %s". Otherwise enrol it again`,
			strings.Join(ids, " ")),
		command: "bcm client enroll " + advice.Quote(name) + " --again",
	}

	switch {
	case first.Used > 0:
		p.since = first.UpdatedAt
		p.cause = "An older state was restored after it had joined. Changes of its tasks since the enrolment are lost"
	case p.since < first.ExpiresAt:
		p.cause = "Its enrolment was revoked: its author has lost access, the CA has changed, or a state was restored"
	}

	if end := endOfToken(tokens[len(tokens)-1]); end > table.At(a.Now) {
		p.cause += ". The command of another enrolment works until " + a.formatTime(end)
	}

	return p
}
