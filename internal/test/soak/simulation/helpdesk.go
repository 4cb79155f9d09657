package simulation

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"bcm/internal/test/soak/choice"
)

// tryHelpDesk gives a token only the client of a backup, and tries what that limit forbids. Whatever faults there are,
// nothing of it may succeed.
func tryHelpDesk(s *Simulation, r *choice.Source, own *backup) error {
	var shown shownRun
	if err := s.get("backups/"+own.ID, &shown); err != nil {
		return err
	}

	var made struct{ Token string }
	limit := object{"rights": []string{"backups:read", "backups:run", "backups:restore"},
		"clients": []string{shown.Client}}
	if err := s.api.Ask(context.Background(), http.MethodPost, "/v1/api-tokens", limit, &made); err != nil {
		return err
	}

	// A client that was added again after an older state has no placement.
	var client struct {
		Placement struct{ Managers struct{ Labels object } }
	}
	err := s.get("clients/"+shown.Client+"?consistent=true", &client)
	excludesJudge := err == nil && client.Placement.Managers.Labels["judge"] == "false"

	verify := "/v1/backups/" + own.ID + "/verify"
	if excludesJudge && s.askAs(made.Token, http.MethodPost, verify, object{"node": s.judge.Name}, nil) == nil {
		return Given.broken("the help desk of %s has sent its key to the judge's node", shown.Client)
	}

	others := slices.DeleteFunc(s.kept(), func(b *backup) bool { return b.source == own.source })
	if len(others) == 0 {
		return errors.New("there is no other client")
	}

	other := choice.Nth(r, "other", others)
	if s.askAs(made.Token, http.MethodGet, "/v1/backups/"+other.ID+"/files", nil, nil) == nil {
		return Given.broken("the help desk of %s has listed the files of backup %s", shown.Client, other.ID)
	}

	return nil
}
