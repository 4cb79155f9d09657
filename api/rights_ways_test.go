package api_test

import (
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"bcm/api/apitest"
	"bcm/api/backend"
	"bcm/api/clusterapi"
	"bcm/api/resttest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
	"bcm/pki/kit"
)

// way is a request with the rights that its effects need.
type way struct {
	goldenRequest
	name  string
	needs []fsm.Right
}

// newWay returns a way. request is the method, the path and the body, separated by spaces.
func newWay(operation, name, request string, needs ...fsm.Right) way {
	method, rest, _ := strings.Cut(request, " ")
	path, body, _ := strings.Cut(rest, " ")

	return way{goldenRequest{operation, method, path, body}, name, needs}
}

// addManagers gives the cluster three managers that are online.
func addManagers(t *testing.T, env *resttest.Env) {
	t.Helper()

	if m, _ := env.Current().Nodes.Get("m1"); m.Status != fsm.Online {
		env.Must(t, "plan:members", &command.MarkNode{ID: m.ID, From: m.Status, To: fsm.Online})
	}

	for _, n := range []string{"2", "3"} {
		member := backend.Member{
			ID:      "m" + n,
			Name:    "manager-" + n,
			Voter:   true,
			Healthy: true,
		}

		env.Admit(t, member.ID, member.Name, fsm.RoleManager)
		env.ClusterStatus.Members = append(env.ClusterStatus.Members, member)
	}
}

// furnishLogins adds a provider, and a session and a token of ada.
func (m *matrix) furnishLogins(t *testing.T) {
	t.Helper()

	provider := new(oidctest.Server)
	server := httptest.NewTLSServer(provider)
	t.Cleanup(server.Close)
	provider.SetIssuer(server.URL)

	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	settings := fsm.ProviderSettings{Issuer: server.URL, ClientID: "bcm", CA: string(ca)}
	ada, _ := m.Current().Users.Named("ada")

	m.Must(t, "user:admin", &command.PutProvider{ID: "id", Name: "id", Settings: settings},
		&command.CreateToken{
			ID:   "of-ada",
			Kind: fsm.APIToken,
			Hash: []byte("of-ada"),
			User: ada.ID,
		})
	m.Must(t, "system:login",
		&command.CreateSession{
			ID:   "at-work",
			User: ada.ID,
			Hash: []byte("at-work"),
			TTL:  time.Hour,
		})
}

// furnishUndo adds a finished restore that has replaced a file.
func (m *matrix) furnishUndo(t *testing.T, id string, to fsm.Restore) {
	t.Helper()

	stored := fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + id}
	done := fsm.Outcome{Status: fsm.Succeeded, Changes: []fsm.Change{{Kind: fsm.ReplacedFile, Count: 1}}}
	to.Overwrite = fsm.Always

	m.StartJob(t, id, &command.CreateJob{Kind: fsm.RestoreJob, Node: "backup-1", Restore: to})
	m.Must(t, "node:n1",
		&command.BeginUndoBackup{ID: "undo-" + id, Job: id, Attempt: 1},
		&command.FinishBackup{ID: "undo-" + id, Attempt: 1, Outcome: stored},
		&command.FinishJob{ID: id, Attempt: 1, Outcome: done})
}

// furnish adds the objects that the ways need.
func (m *matrix) furnish(t *testing.T) {
	t.Helper()

	m.SetServers(t, resttest.SesamServers{Servers: new(apitest.Servers)})
	m.AddSesam(t, m.Key, "v9", "sesam-9", func(http.ResponseWriter, *http.Request) {})
	m.API.RecoveryKitContents = func(*fsm.View) (kit.Contents, error) { return kit.Contents{}, nil }

	addManagers(t, m.Env)
	m.Must(t, "node:m1", &command.ReportNode{
		ID:          "m1",
		Understands: fsm.Version,
		Addresses:   fsm.Addresses{API: "m1:7443"},
	})

	m.Admit(t, "n4", "backup-2", fsm.RoleBackupManager)
	a, _ := m.Current().Assignments.Get("cl1")
	m.Must(t, "plan:assign", &command.PutAssignment{
		Client:   a.ID,
		From:     a.Index,
		Managers: a.Managers,
		Storages: []string{"n2", "n3"},
	})

	m.Must(t, "user:admin", &command.RecordDownload{ID: "b1", Mount: "m1"})
	m.furnishLogins(t)
	m.furnishUndo(t, "to-origin", fsm.Restore{Origin: true})
	m.furnishUndo(t, "to-folder", fsm.Restore{Target: "/srv/other"})
	m.furnishBucket(t)
	m.FindRepositoryOn(t, "n2", "x1", "found")
	m.FindRepositoryOn(t, "n2", "x2", "")

	stats := fsm.Stats{Files: 1, Bytes: 1} // suspicious
	m.Must(t, "node:n1", &command.FinishBackup{
		ID:      "b2",
		Attempt: 1,
		Outcome: fsm.Outcome{
			Status:   fsm.Succeeded,
			Snapshot: "snap-2",
			Stats:    stats,
		},
	})

	m.AddToBin(t, "binned")
	m.Must(t, "user:admin",
		&command.ProtectBackup{ID: "b1", Pinned: new(true)},
		&command.CreateBackup{ID: "b4", Task: "files"},
		&command.CancelBackup{ID: "b4"})

	for id, cmd := range map[string]fsm.Command{
		"storage": &command.RemoveNode{ID: "n2", Force: true},
		"off":     &command.ChangeSettings{Approval: new(false)},
	} {
		ask, err := machine.NewApproval(id, cmd)
		if err != nil {
			t.Fatal(err)
		}
		m.Must(t, "user:root", ask)
	}
}

func allWays(t *testing.T, v *fsm.View) []way {
	t.Helper()

	return slices.Concat(backupWays(), restoreWays(), nodeWays(), bucketWays(), accessWays(t, v))
}

func backupWays() []way {
	const (
		run    = "POST /v1/backups "
		source = run + `{"client":"c1","source":`
	)

	write := []fsm.Right{fsm.BackupsRun, fsm.DataWrite}

	return []way{
		newWay("createBackup", "task", run+`{"task":"files","level":"full"}`, fsm.BackupsRun),
		newWay("createBackup", "paths", source+`{"paths":["/etc"]}}`, write...),
		newWay("createBackup", "command", source+`{"command":["id"],"name":"x"}}`, write...),
		newWay("createBackup", "script", source+`{"command":["id"],"name":"x","shell":true}}`, write...),
		newWay("rerunBackup", "task", "POST /v1/backups/b4/rerun", fsm.BackupsRun),
		newWay("rerunBackup", "source", "POST /v1/backups/b3/rerun", write...),
		newWay("acceptBackup", "suspicious", "POST /v1/backups/b2/accept", fsm.DataWrite),
		newWay("rejectBackup", "good", "POST /v1/backups/b1/reject", fsm.DataWrite),
		newWay("endMounts", "mounted", "DELETE /v1/backups/b1/mounts", fsm.BackupsDelete, fsm.BackupsRestore),
		newWay("protectBackup", "unpin", `PATCH /v1/backups/b1 {"pinned":false}`, fsm.DataWrite,
			fsm.BackupsDelete),
		newWay("copyRepository", "trim", `POST /v1/repositories/c1/copy {"to":"n3","trim":true}`, fsm.DataWrite),
		newWay("adoptRepository", "unknown", "POST /v1/repositories/x1/adopt", fsm.DataWrite),
		newWay("removeRepository", "unknown", "DELETE /v1/repositories/x2", fsm.BackupsDelete),
		newWay("extendRepository", "by plan", `POST /v1/repositories/c1/extend {"storage":"n3"}`, fsm.DataWrite),
		newWay("cancelJob", "restore", "POST /v1/jobs/j1/cancel", fsm.BackupsRead, fsm.BackupsRestore),
		newWay("undoRestore", "origin", "POST /v1/restores/to-origin/undo {}", fsm.BackupsRestore),
		newWay("undoRestore", "folder", "POST /v1/restores/to-folder/undo {}", fsm.BackupsRestore, fsm.DataWrite),
	}
}

func restoreWays() []way {
	restore := func(name, body string, more ...fsm.Right) way {
		return newWay("restoreBackup", name, "POST /v1/backups/b1/restore "+body,
			append(more, fsm.BackupsRestore)...)
	}

	return []way{
		restore("folder", `{"node":"backup-2","target":"/srv/restore","overwrite":"always"}`),
		restore("origin", `{"origin":true,"overwrite":"always"}`),
		restore("exact origin", `{"origin":true,"node":"backup-1","exact":true}`),
		restore("origin on another node", `{"origin":true,"node":"backup-2"}`, fsm.DataWrite),
		restore("exact folder", `{"node":"backup-1","target":"/home","exact":true}`, fsm.DataWrite),
	}
}

func nodeWays() []way {
	const manager = "/v1/nodes/manager-3"
	nodes := []fsm.Right{fsm.NodesWrite, fsm.ClusterWrite}
	certificates := []fsm.Right{fsm.CertificatesWrite, fsm.ClusterWrite}
	account := []fsm.Right{fsm.NodesWrite, fsm.UsersWrite}

	return []way{
		newWay("updateNode", "mode of a manager", "PATCH "+manager+` {"mode":"maintenance"}`, nodes...),
		newWay("updateNode", "labels of a manager", "PATCH "+manager+` {"labels":{"a":"b"},"site":"x"}`, nodes...),
		newWay("updateNode", "roles of a manager", "PATCH "+manager+` {"roles":["cluster-manager"]}`, nodes...),
		newWay("drainNode", "manager", "POST "+manager+"/drain", nodes...),
		newWay("removeNode", "manager", "DELETE "+manager+"?force", nodes...),
		newWay("removeNode", "only copy", "DELETE /v1/nodes/storage-1?force", fsm.NodesWrite, fsm.BackupsDelete),
		newWay("revokeCertificate", "manager", "POST /v1/certificates/cert-m3/revoke", certificates...),
		newWay("createCertificate", "manager", `POST /v1/certificates {"node":"manager-1"}`, certificates...),
		newWay("createJoinToken", "manager", `POST /v1/join-tokens {"roles":["cluster-manager"]}`,
			fsm.TokensWrite, fsm.ClusterWrite),
		newWay("revokeJoinToken", "manager", "DELETE /v1/join-tokens/join-m3", fsm.TokensWrite, fsm.ClusterWrite),
		newWay("updateNode", "account of a server", `PATCH /v1/nodes/sesam-1 {"user":"other"}`, account...),
		newWay("updateNode", "managed server", `PATCH /v1/nodes/sesam-1 {"cluster_mode":"managed"}`, account...),
		newWay("proxyNode", "change", "POST /v1/nodes/sesam-9/proxy/sep/api/v2/users/create {}",
			append(account, fsm.NodesRead)...),
	}
}

func accessWays(t *testing.T, v *fsm.View) []way {
	t.Helper()

	key, err := kitKey()
	if err != nil {
		t.Fatal(err)
	}

	lock := resttest.JSONOf(t, clusterapi.RecoveryKitInput{
		Recipient: key.Recipient,
		Identity:  key.Identity,
		Proof:     key.Proof(),
	})
	operator := slices.Clip(rightsOfGroup(v, fsm.Operators))
	forOperator := append(operator, fsm.TokensWrite)

	return []way{
		newWay("grantApproval", "only copy", "POST /v1/approvals/storage/grant", fsm.NodesWrite,
			fsm.BackupsDelete),
		newWay("grantApproval", "setting", "POST /v1/approvals/off/grant", fsm.ClusterWrite),
		newWay("denyApproval", "setting", "POST /v1/approvals/off/deny", fsm.ClusterWrite),
		newWay("updateUser", "disable", `PATCH /v1/users/ada {"enabled":false}`,
			append(operator, fsm.UsersWrite)...),
		newWay("updateGroup", "more rights", `PATCH /v1/groups/Helpdesk {"rights":["data:write"]}`,
			fsm.GroupsWrite, fsm.DataWrite, fsm.BackupsRead, fsm.BackupsRestore),
		newWay("createAPIToken", "of another", `POST /v1/api-tokens {"user":"ada"}`, forOperator...),
		newWay("revokeAPIToken", "of another", "DELETE /v1/api-tokens/of-ada", forOperator...),
		newWay("revokeSession", "of another", "DELETE /v1/sessions/at-work", append(operator, fsm.UsersWrite)...),
		newWay("testProvider", "oidc", "POST /v1/providers/id/test {}", fsm.UsersWrite),
		newWay("syncProvider", "preview", `POST /v1/providers/id/sync {"dry_run":true}`, fsm.UsersWrite),
		newWay("rotateCA", "begin", `POST /v1/ca/rotation {"step":"rotate","force":true}`, fsm.ClusterWrite),
		newWay("saveRecoveryKit", "kit", "POST /v1/cluster/recovery-kit "+lock, fsm.ClusterWrite),
		newWay("changeStateCopies", "number", `PATCH /v1/cluster/state-copies {"keep_last":2}`, fsm.ClusterWrite),
	}
}

// kitKey returns a key for recovery kits, which takes long to make.
var kitKey = sync.OnceValues(func() (*kit.Key, error) { return kit.NewKey(resttest.KitPhrase) })

// The API refuses to give up the majority as soon as the raft group misses a manager, even if the
// state still says that it is online.
func TestMajorityOfLiveManagers(t *testing.T) {
	env := resttest.New(t)
	addManagers(t, env)
	env.ClusterStatus.Members[2].Healthy = false

	for _, q := range []way{
		newWay("", "", "POST /v1/certificates/cert-m2/revoke"),
		newWay("", "", "DELETE /v1/nodes/manager-2?force"),
	} {
		const want = "first bring back or remove manager-3"
		got := resttest.ProblemIn(t, env.Ask(t, q.method, q.path, ""))
		if got.Status != http.StatusConflict || !strings.Contains(got.Detail, want) {
			t.Errorf("%s: got %d %q, want 409 with %q", q.path, got.Status, got.Detail, want)
		}
	}

	env.Want(t, http.StatusNoContent, "DELETE", "/v1/nodes/manager-3?force", "")
	env.Want(t, http.StatusNoContent, "DELETE", "/v1/nodes/manager-2?force", "")
}

func bucketWays() []way {
	return []way{
		newWay("acknowledgeTampering", "changes", "POST /v1/buckets/vault/acknowledge", fsm.NodesWrite),
		newWay("removeBucket", "with backups", "DELETE /v1/buckets/vault", fsm.NodesWrite, fsm.BackupsDelete),
	}
}
