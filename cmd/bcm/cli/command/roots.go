package command

import (
	"context"
	"slices"

	"bcm/api/client"
	"bcm/fsm"
)

// followRoots updates the CA of the stored session when a manager says that the roots have changed. The old root
// vouches for the new ones, so this only works until the rotation switches.
func (a *App) followRoots(ctx context.Context, g *Grid, roots string) {
	stored, err := a.loadSession()
	known := fsm.ParseCertificates([]byte(stored.CA))
	if err != nil || stored.CA != string(g.target.ca) || fsm.TrustIn([]byte(stored.CA), nil).Roots == roots {
		return
	}

	plain, err := newGrid(g.target, g.RetryPause) // its requests don't lead here again
	if err != nil {
		return
	}

	ca, _, err := Decode[client.CA](plain.API.GetCA(ctx))
	if err != nil {
		return // the next command tries again
	}

	current := fsm.ParseCertificates([]byte(ca.Pem))
	for _, root := range known {
		if !slices.ContainsFunc(current, root.Equal) && !slices.Equal(root.RawSubject, current[0].RawSubject) {
			return // the file has a company's CA, which must stay
		}
	}

	if len(known) > 0 {
		stored.CA = ca.Pem
		_ = a.saveSession(stored) // the next command tries again
	}
}
