package resttest

import (
	"context"
	"fmt"
	"testing"
	"time"

	"bcm/api/backend"
	"bcm/api/notificationapi"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// Hush is a part of the name of each hidden object, and of nothing else. The ids of these objects
// begin with HiddenID.
const (
	Hush     = "hush"
	HiddenID = "h-"
)

// HiddenEnv is a golden env in which only lena and the group Insiders are on the access lists.
type HiddenEnv struct {
	*Env
	Outsiders map[string]string // Authorization headers by user name
}

// WithOutsiders returns a hidden env that has its users, but no hidden objects yet. eve has all
// rights, and the others are in one predefined group each.
func WithOutsiders(t *testing.T) *HiddenEnv {
	t.Helper()

	env := &HiddenEnv{Golden(t), map[string]string{}}
	cfg := env.API.Config
	cfg.Files = hiddenFiles{}
	env.Rebuild(t, cfg)

	env.Must(
		t,
		"user:root",
		&command.CreateGroup{
			ID:     "g-eve",
			Name:   "Nearly all",
			Rank:   fsm.ACLExemptRank - 1,
			Rights: []fsm.Right{fsm.AllRights},
		},
		&command.CreateGroup{
			ID:     "g-insiders",
			Name:   "Insiders",
			Rank:   10,
			Rights: []fsm.Right{fsm.DataRead},
		},
	)

	for name, group := range map[string]string{
		"eve":  "Nearly all",
		"olga": fsm.Operators,
		"bert": fsm.BackupUsers,
		"rita": fsm.RestoreUsers,
		"audi": fsm.Auditors,
		"lena": fsm.Operators,
	} {
		env.Must(t, "user:root",
			&command.CreateUser{
				ID:       "u-" + name,
				Name:     name,
				Groups:   []string{group},
				Password: AdminHash(),
			})

		if name != "lena" {
			env.Outsiders[name] = "Bearer " + env.SpeaksFor(t, "u-"+name)
		}
	}

	return env
}

// WithHiddenObjects returns an environment with outsiders and objects that are hidden from them.
func WithHiddenObjects(t *testing.T) *HiddenEnv {
	t.Helper()

	env := WithOutsiders(t)
	env.AddHiddenObjects(t)

	return env
}

// AddHiddenObjects adds objects of every kind that the outsiders must not see.
func (env *HiddenEnv) AddHiddenObjects(t *testing.T) {
	t.Helper()

	env.addHiddenData(t)
	env.addHiddenAgents(t)
	env.addHiddenRecords(t)
}

// Hide gives an object an access list without the outsiders.
func (env *HiddenEnv) Hide(t *testing.T, noun, id string) {
	t.Helper()
	env.Must(t, "user:admin", &command.PutACL{
		Noun:   noun,
		Object: id,
		Users:  []string{"lena"},
		Groups: []string{"Insiders"},
	})
}

// ClientWithRepository returns the command that creates a client and its repository.
func (env *HiddenEnv) ClientWithRepository(id, name string) *command.CreateClient {
	repository := id + "-repository"
	password := pki.Seal(env.Key, "repository/"+repository, []byte("open sesame"))

	return &command.CreateClient{
		ID:         id,
		Name:       name,
		Repository: fsm.NewRepository{ID: repository, Password: password},
	}
}

// addHiddenData hides a client, one of two clients of a repository, a repository, a task of a
// visible client and a schedule.
func (env *HiddenEnv) addHiddenData(t *testing.T) {
	t.Helper()

	env.Must(t, "user:admin",
		env.ClientWithRepository("h-client", "hush-client"),
		env.ClientWithRepository("h-inside", "hush-inside"),
		env.ClientWithRepository("open", "open"),
		&command.CreateClient{ID: "h-sharer", Name: "hush-sharer", SharedRepository: "open"},
		&command.CreateSchedule{
			ID:   "h-schedule",
			Name: "hush-schedule",
			Cron: "30 2 * * *",
			Zone: "Europe/Berlin",
		})

	for _, client := range []string{"h-client", "h-inside", "h-sharer", "cl1"} {
		task := "h-task-" + client
		good := "h-good-" + client
		bad := "h-bad-" + client
		env.Must(t, "user:admin", &command.CreateTask{
			ID:        task,
			Name:      "hush-task-" + client,
			Client:    client,
			Source:    fsm.Source{Paths: []string{"/srv/hush"}},
			Retention: fsm.Retention{Daily: 7},
			Schedule:  "h-schedule",
		})

		if !env.Current().Assignments.Has(client) {
			env.Must(t, "plan:assign",
				&command.PutAssignment{Client: client, Managers: []string{"n1"}, Storages: []string{"n2"}})
		}

		env.StartBackup(t, good, task)
		env.finish(t, good, fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + good})
		env.StartBackup(t, bad, task)
		env.finish(t, bad, fsm.Outcome{Status: fsm.Failed, Error: "/srv/hush is missing"})
		env.Must(t, "user:admin", &command.CreateJob{ID: "h-job-" + client, Kind: fsm.VerifyJob, Backup: good})
	}

	env.Must(t, "user:admin", &command.CreateJob{ID: "shared-job", Kind: fsm.VerifyJob, Repository: "open"})
	env.Must(t, "plan:place", &command.AssignJob{ID: "shared-job", From: fsm.Queued, Node: "n1"})
	env.Must(t, "node:n1", &command.StartJob{ID: "shared-job", Attempt: 1}, &command.FinishJob{
		ID:      "shared-job",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Warning, Warnings: []string{"/srv/hush is damaged"}},
	})

	env.Hide(t, "clients", "h-client")
	env.Hide(t, "clients", "h-sharer")
	env.Hide(t, "repositories", "h-inside-repository")
	env.Hide(t, "tasks", "h-task-cl1")
	env.Hide(t, "schedules", "h-schedule")
}

func (env *HiddenEnv) finish(t *testing.T, backup string, outcome fsm.Outcome) {
	t.Helper()
	env.Must(t, "node:n1", &command.FinishBackup{ID: backup, Attempt: 1, Outcome: outcome})
}

// addHiddenAgents hides a client with a replaced agent, an offline agent and an unused enrolment.
func (env *HiddenEnv) addHiddenAgents(t *testing.T) {
	t.Helper()

	for i, node := range []string{"h-old-agent", "h-agent"} {
		enrols := &fsm.Enrolment{Client: "h-laptop"}
		if i == 0 {
			enrols = &fsm.Enrolment{New: (*fsm.NewClient)(env.ClientWithRepository("h-laptop", "hush-laptop"))}
		}

		token := laptopToken(node+"-token", enrols)
		env.Must(t, "user:admin", token)
		env.Must(t, "system:join", &command.JoinNode{
			Token:  token.ID,
			Secret: token.Hash,
			Key:    []byte(node),
			Node: fsm.NewNode{
				ID:          node,
				Name:        fmt.Sprint("hush-node-", i),
				Roles:       token.Roles,
				Site:        "hush-site",
				Understands: fsm.Version,
			},
			Certificate: fsm.Certificate{
				ID:       node + "-certificate",
				Roles:    token.Roles,
				NotAfter: table.At(env.Clock().Add(time.Hour)),
			},
		})

		env.Must(t, "node:"+node, &fsm.ClaimNode{ID: node, Instance: "first", Place: "hush-host"})
		env.Must(t, "plan:members", &command.MarkNode{ID: node, From: fsm.Joining, To: fsm.Offline})
	}

	env.Must(t, "user:admin", laptopToken("h-token", &fsm.Enrolment{Client: "h-laptop"}))
	env.Hide(t, "clients", "h-laptop")
}

func laptopToken(id string, enrols *fsm.Enrolment) *command.CreateToken {
	return &command.CreateToken{
		ID:        id,
		Kind:      fsm.JoinToken,
		Name:      "agent of hush-laptop",
		Hash:      pki.HashSecret(id),
		Roles:     []string{fsm.RoleClient},
		Uses:      1,
		TTL:       time.Hour,
		Enrolment: enrols,
	}
}

// addHiddenRecords adds approvals, refusals, notifications and objects of a server with hidden
// names.
func (env *HiddenEnv) addHiddenRecords(t *testing.T) {
	t.Helper()

	env.Want(t, 202, "DELETE", "/v1/nodes/storage-1?force", "")
	env.Want(t, 202, "PATCH", "/v1/tasks/h-task-cl1", `{"retention":{"daily":1}}`)
	env.Want(t, 403, "POST", "/v1/clients/h-laptop/enroll", "{}", "Authorization", env.Outsiders["eve"])
	env.Want(t, 403, "POST", "/v1/backups", `{"task":"h-task-cl1"}`, "Authorization", env.Outsiders["olga"])

	env.Must(t, "user:admin", &command.CallServer{
		ID:     "v1",
		Method: "POST",
		Path:   "/sep/api/v2/clients/hush-client/update",
	})

	env.Must(t, "node:"+MonitorOf(t, env.Env, "v1"),
		&command.ObserveObjects{Server: "v1", Kind: fsm.ServerClient, Objects: []fsm.Observed{{Name: "hush-client"}}},
		&command.ObserveObjects{
			Server:  "v1",
			Kind:    fsm.ServerACL,
			Objects: []fsm.Observed{{Name: "clients/hush-client"}},
		})
	env.Hide(t, "clients", "hush-client") // by name, which also means the server's client

	env.Must(t, "plan:members", &command.MarkNode{ID: "n2", From: fsm.Online, To: fsm.Offline})
	env.Want(t, 409, "DELETE", "/v1/nodes/storage-1", "")
	env.QueueAllAlerts(t)
	env.Must(t, "plan:members", &command.MarkNode{ID: "n2", From: fsm.Offline, To: fsm.Online})

	env.Must(t, "user:admin", &command.SilenceAlert{
		Alert:  fsm.AlertID("node_offline", "nodes", "h-agent"),
		Reason: "hush",
	})
}

// QueueAllAlerts queues a notification for each current alert.
func (env *HiddenEnv) QueueAllAlerts(t *testing.T) {
	t.Helper()

	env.Want(t, 200, "PUT", "/v1/mail-server?untested", `{"address":"mail:587","from":"bcm@example.org"}`)
	receiver := env.Want(t, 201, "POST", "/v1/receivers", `{"name":"duty","type":"email","to":["ops@example.org"]}`)

	alerts, err := notificationapi.CurrentAlerts(env.API, env.Current())
	if err != nil {
		t.Fatal(err)
	}

	for i, a := range alerts {
		env.Must(t, "system:notify", &command.QueueNotifications{Items: []fsm.NewNotification{{
			ID:       fmt.Sprint("notification-", i),
			Receiver: fmt.Sprint(receiver["id"]),
			Type:     fsm.AlertNotification,
			Alerts:   []fsm.NotifiedAlert{{ID: a.ID, Severity: a.Severity, Text: a.Text}},
		}}})
	}
}

// hiddenFiles is a [FakeFiles] that also has snapshots of the hidden task of the visible client.
type hiddenFiles struct{ FakeFiles }

func (s hiddenFiles) Snapshots(ctx context.Context, in backend.Stored) ([]backend.Snapshot, error) {
	all, err := s.FakeFiles.Snapshots(ctx, in)

	return append(
		all,
		backend.Snapshot{
			ID:     "snap-h-good-cl1",
			Client: "c1",
			Task:   "hush-task-cl1",
			Backup: "h-good-cl1",
		},
		backend.Snapshot{
			ID:     "snap-unknown",
			Client: "c1",
			Task:   "hush-task-cl1",
			Backup: "forgotten",
		},
	), err
}

func (s hiddenFiles) List(
	ctx context.Context,
	in backend.Stored,
	path string,
	page backend.FilePage,
) (backend.FileListing, error) {
	if in.Snapshot != "snap-1" {
		return pageOfFiles(page, []backend.File{{Name: "hush.txt"}}), nil
	}

	return s.FakeFiles.List(ctx, in, path, page)
}
