package machine_test

import (
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func init() { addGoldenStep("z logins", useLogins) }

// useLogins uses providers, factors, limits and a rotation of the CA.
func useLogins(env *fsmtest.Env) {
	env.T.Helper()

	oidc := fsm.ProviderSettings{Issuer: "https://id.test", ClientID: "bcm", Sealed: []byte("sealed")}
	limit := command.LimitChange{Labels: &map[string]string{"team": "shop"}, Download: new(false)}
	env.MustApply("user:root",
		&command.PutProvider{ID: "gone", Name: "gone", Settings: oidc},
		&command.RemoveProvider{ID: "gone"},
		&command.PutProvider{ID: "corp", Name: "corp", Settings: oidc},
		&command.CreateGroup{
			ID:     "desk",
			Name:   "desk",
			Rights: fsm.ClientRights(),
			Claims: []string{"corp=desk"},
			Limit:  limit,
		},
		&command.CreateToken{
			ID:    "narrow",
			Kind:  fsm.APIToken,
			Hash:  []byte("narrow"),
			Limit: limit,
		},
		&command.ChangeSettings{Console: &fsm.Console{URLs: []string{"https://bcm.test"}, Domain: "bcm.test"}})

	answer := command.ProviderAnswer{Provider: "corp", ReadAt: env.View().Index}
	env.MustApply("system:provider",
		&command.FollowProvider{
			ProviderAnswer: answer,
			ID:             "u-hedi",
			Subject:        "1",
			Name:           "hedi",
			Groups:         []string{"desk"},
		},
		&command.ConfirmUser{ProviderAnswer: answer, ID: "u-hedi", Refresh: []byte("sealed")},
		&command.FollowProvider{ProviderAnswer: answer, Subject: "1", Suspend: "left"},
		&command.ReportProvider{ID: "corp", Error: "down"})

	session := func(id string, proof *command.FactorProof) fsm.Command {
		return &command.CreateSession{
			ID:     id,
			User:   "u-op",
			Hash:   []byte(id),
			TTL:    time.Hour,
			Method: fsm.ByPassword,
			Ticket: env.View().Index,
			Proof:  proof,
		}
	}

	env.MustApply("system:login", session("fresh", nil))
	for _, id := range []string{"app", "old"} {
		factor := fsm.Factor{
			ID:     id,
			Type:   fsm.TOTP,
			Name:   id,
			Sealed: []byte("sealed"),
			Step:   1,
		}
		env.MustApply("user:op", &command.AddFactor{Session: "fresh", Ticket: env.View().Index, Factor: factor})
	}

	env.MustApply("user:op",
		&command.RemoveFactor{Session: "fresh", Factor: "old"},
		&command.ReplaceRecoveryCodes{Session: "fresh", Hashes: [][]byte{[]byte("code")}})
	env.MustApply("system:login",
		&command.TryFactor{ID: "u-op"},
		session("second", &command.FactorProof{Factor: "app", Step: 2}))
	env.MustApply("user:root",
		&command.ResetFactors{ID: "u-op"},
		&command.RotateCA{
			Step:  fsm.BeginRotation,
			New:   fsm.Root{PEM: []byte("new"), Key: []byte("sealed")},
			Force: true,
		})
}
