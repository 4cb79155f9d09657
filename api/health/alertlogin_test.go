package health_test

import (
	"testing"
	"time"

	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
)

func loginScenes() []scene {
	return []scene{
		{
			name:  "a directory shows few of its users, and then fails",
			kinds: []string{"provider_failing", "provider_leavers", "factor_unchecked"},
			do: func(t *testing.T, env *resttest.Env) {
				settings := fsm.ProviderSettings{Issuer: "https://id.test", ClientID: "bcm", Factors: []string{"any"}}
				env.Must(t, "user:admin", &command.PutProvider{ID: "corp", Name: "corp", Settings: settings})
				env.Must(t, "system:provider", &command.ReportProvider{ID: "corp", Error: "no answer", Held: 12})
				env.Want(t, 200, "PATCH", "/v1/groups/Auditors", `{"claims":["corp=audit"],"require_factor":true}`)
			},
		},
		{
			name:  "an administrator leaves who has created a token for a script",
			kinds: []string{"token_of_leaver"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Must(t, "user:admin", &command.CreateUser{ID: "max", Name: "max",
					Groups: []string{"Administrators"}})
				env.Must(t, "user:admin", &command.CreateUser{ID: "bot", Name: "bot", Groups: []string{"Operators"}})
				env.Must(t, "user:max",
					&command.CreateToken{
						ID:   "t1",
						Kind: fsm.APIToken,
						Name: "nightly",
						Hash: []byte("1"),
						User: "bot",
					})
				env.Want(t, 204, "DELETE", "/v1/users/max", "")
			},
		},
		{
			name:  "a rotation of the CA has begun",
			kinds: []string{"ca_rotating"},
			do: func(t *testing.T, env *resttest.Env) {
				env.Want(t, 200, "POST", "/v1/ca/rotation", `{"step":"rotate","force":true}`)
			},
		},
		{
			name:  "the CA is old",
			kinds: []string{"ca_expiring"},
			do: func(_ *testing.T, env *resttest.Env) {
				root := fsm.ParseCertificates(env.Current().Setting(fsm.CACertificate))[0]
				env.Tick(root.NotAfter.Sub(env.Clock()) - 30*24*time.Hour)
			},
		},
	}
}
