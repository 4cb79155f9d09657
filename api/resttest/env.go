package resttest

import (
	"encoding/json"
	"testing"

	"bcm/api"
	"bcm/api/apitest"
	"bcm/api/backend"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
	"bcm/pki/kit"
)

// AdminPassword is the password of the first user.
const AdminPassword = apitest.AdminPassword

// Env is the API of a cluster with one manager and an administrator.
type Env struct {
	*SoloCluster
	API   *rest.API
	CA    *pki.CA
	Key   pki.Key
	Token string // API token of the administrator
}

// New returns an environment without any object but the manager and the administrator.
func New(t testing.TB) *Env {
	t.Helper()
	return newAtFormat(t, fsm.Version)
}

func newAtFormat(t testing.TB, format int) *Env {
	t.Helper()
	env := &Env{SoloCluster: newSoloCluster(), Key: pki.Key{1, 2, 3}}
	env.CA = env.InitAtFormat(t, env.Key, format)
	env.Token = env.SpeaksFor(t, "u-admin")

	env.Rebuild(t, rest.Config{
		Cluster: env.SoloCluster,
		Key:     env.Key,
		Name:    "manager-1",
		Version: "test",
		Now:     env.Clock,
		Files:   FakeFiles{},

		RecoveryKitContents: env.kitContents,
	})

	return env
}

// Rebuild replaces the API by a new one.
func (env *Env) Rebuild(t testing.TB, cfg rest.Config) {
	t.Helper()
	api, err := api.New(cfg)
	if err != nil {
		t.Fatal(err)
	}

	env.API = api
}

// SetServers replaces the connections to SEP sesam servers.
func (env *Env) SetServers(t testing.TB, s backend.Servers) {
	t.Helper()
	cfg := env.API.Config
	cfg.Servers = s
	env.Rebuild(t, cfg)
}

// SpeaksFor creates an API token for a user.
func (env *Env) SpeaksFor(t testing.TB, user string) string {
	t.Helper()
	token := pki.NewBearer(pki.BearerAPI)
	env.Must(t, "system:test", &command.CreateToken{
		ID:   pki.NewID(),
		Kind: fsm.APIToken,
		Hash: pki.HashSecret(token),
		User: user,
	})

	return token
}

// AdminHash returns the hash of [AdminPassword].
func AdminHash() string { return apitest.AdminHash() }

// RowCounts holds the numbers of rows that users create. Audit events are left out, because
// refused requests may be audited.
type RowCounts struct {
	users, groups, nodes, clients, tasks, schedules, backups, jobs, tokens, repositories int
	changed                                                                              uint64
}

// CountRows counts the rows of a state.
func CountRows(v *fsm.View) RowCounts {
	changed := max(v.Users.LastIndex(), v.Groups.LastIndex(), v.Nodes.LastIndex(),
		v.Clients.LastIndex(), v.Tasks.LastIndex(),
		v.Schedules.LastIndex(), v.Backups.LastIndex(), v.Jobs.LastIndex(), v.Tokens.LastIndex(),
		v.Repositories.LastIndex())

	return RowCounts{v.Users.Len(), v.Groups.Len(), v.Nodes.Len(), v.Clients.Len(), v.Tasks.Len(), v.Schedules.Len(),
		v.Backups.Len(), v.Jobs.Len(), v.Tokens.Len(), v.Repositories.Len(), changed}
}

// KitPhrase is a passphrase that is long enough for a recovery kit.
const KitPhrase = "four words make sense"

// kitContents returns the contents of a recovery kit, with fixed secrets.
func (env *Env) kitContents(v *fsm.View) (kit.Contents, error) {
	return kit.Contents{
		Cluster:   "grid",
		CreatedAt: env.Clock(),
		Index:     v.Index,
		Digest:    v.Digest(),
		Secrets:   []byte(`{"cluster_key":"hidden"}`),
	}, nil
}

// Current returns the current state.
func (env *Env) Current() *fsm.View { return env.State.Now() }

// JSONOf returns a value as JSON.
func JSONOf(t *testing.T, v any) string {
	t.Helper()
	data, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}

	return string(data)
}
