package api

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

// hush is a part of the name of each hidden object, and of nothing else. The ids of these objects
// begin with hiddenID.
const (
	hush     = "hush"
	hiddenID = "h-"
)

// hiddenEnv is a golden env in which only lena and the group Insiders are on the access lists.
type hiddenEnv struct {
	*testEnv
	outsiders map[string]string // Authorization headers by user name
}

// newOutsiders returns a hidden env that has its users, but no hidden objects yet. eve has all
// rights, and the others are in one predefined group each.
func newOutsiders(t *testing.T) *hiddenEnv {
	t.Helper()

	w := &hiddenEnv{newGoldenEnv(t), map[string]string{}}
	cfg := w.api.Config
	cfg.Files = hiddenFiles{}
	w.rebuild(t, cfg)

	w.Must(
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
		w.Must(t, "user:root",
			&command.CreateUser{
				ID:       "u-" + name,
				Name:     name,
				Groups:   []string{group},
				Password: adminHash(),
			})

		if name != "lena" {
			w.outsiders[name] = "Bearer " + w.speaksFor(t, "u-"+name)
		}
	}

	return w
}

func newHiddenEnv(t *testing.T) *hiddenEnv {
	t.Helper()

	w := newOutsiders(t)
	w.addHiddenObjects(t)

	return w
}

func (w *hiddenEnv) addHiddenObjects(t *testing.T) {
	t.Helper()

	w.addHiddenData(t)
	w.addHiddenAgents(t)
	w.addHiddenRecords(t)
}

func (w *hiddenEnv) hide(t *testing.T, noun, id string) {
	t.Helper()
	w.Must(t, "user:admin", &command.PutACL{
		Noun:   noun,
		Object: id,
		Users:  []string{"lena"},
		Groups: []string{"Insiders"},
	})
}

func (w *hiddenEnv) clientWithRepository(id, name string) *command.CreateClient {
	repository := id + "-repository"
	password := pki.Seal(w.key, "repository/"+repository, []byte("open sesame"))

	return &command.CreateClient{
		ID:         id,
		Name:       name,
		Repository: fsm.NewRepository{ID: repository, Password: password},
	}
}

// addHiddenData hides a client, one of two clients of a repository, a repository, a task of a
// visible client and a schedule.
func (w *hiddenEnv) addHiddenData(t *testing.T) {
	t.Helper()

	w.Must(t, "user:admin",
		w.clientWithRepository("h-client", "hush-client"),
		w.clientWithRepository("h-inside", "hush-inside"),
		w.clientWithRepository("open", "open"),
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
		w.Must(t, "user:admin", &command.CreateTask{
			ID:        task,
			Name:      "hush-task-" + client,
			Client:    client,
			Source:    fsm.Source{Paths: []string{"/srv/hush"}},
			Retention: fsm.Retention{Daily: 7},
			Schedule:  "h-schedule",
		})

		if !w.view().Assignments.Has(client) {
			w.Must(t, "plan:assign",
				&command.PutAssignment{Client: client, Managers: []string{"n1"}, Storages: []string{"n2"}})
		}

		w.backup(t, good, task)
		w.finish(t, good, fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + good})
		w.backup(t, bad, task)
		w.finish(t, bad, fsm.Outcome{Status: fsm.Failed, Error: "/srv/hush is missing"})
		w.Must(t, "user:admin", &command.CreateJob{ID: "h-job-" + client, Kind: fsm.VerifyJob, Backup: good})
	}

	w.Must(t, "user:admin", &command.CreateJob{ID: "shared-job", Kind: fsm.VerifyJob, Repository: "open"})
	w.Must(t, "plan:place", &command.AssignJob{ID: "shared-job", From: fsm.Queued, Node: "n1"})
	w.Must(t, "node:n1", &command.StartJob{ID: "shared-job", Attempt: 1}, &command.FinishJob{
		ID:      "shared-job",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Warning, Warnings: []string{"/srv/hush is damaged"}},
	})

	w.hide(t, "clients", "h-client")
	w.hide(t, "clients", "h-sharer")
	w.hide(t, "repositories", "h-inside-repository")
	w.hide(t, "tasks", "h-task-cl1")
	w.hide(t, "schedules", "h-schedule")
}

func (w *hiddenEnv) finish(t *testing.T, backup string, outcome fsm.Outcome) {
	t.Helper()
	w.Must(t, "node:n1", &command.FinishBackup{ID: backup, Attempt: 1, Outcome: outcome})
}

// addHiddenAgents hides a client with a replaced agent, an offline agent and an unused enrolment.
func (w *hiddenEnv) addHiddenAgents(t *testing.T) {
	t.Helper()

	for i, node := range []string{"h-old-agent", "h-agent"} {
		enrols := &fsm.Enrolment{Client: "h-laptop"}
		if i == 0 {
			enrols = &fsm.Enrolment{New: (*fsm.NewClient)(w.clientWithRepository("h-laptop", "hush-laptop"))}
		}

		token := laptopToken(node+"-token", enrols)
		w.Must(t, "user:admin", token)
		w.Must(t, "system:join", &command.JoinNode{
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
				Meta:     table.Meta{ID: node + "-certificate"},
				Roles:    token.Roles,
				NotAfter: table.At(w.Clock().Add(time.Hour)),
			},
		})

		w.Must(t, "node:"+node, &fsm.ClaimNode{ID: node, Instance: "first", Place: "hush-host"})
		w.Must(t, "plan:members", &command.MarkNode{ID: node, From: fsm.Joining, To: fsm.Offline})
	}

	w.Must(t, "user:admin", laptopToken("h-token", &fsm.Enrolment{Client: "h-laptop"}))
	w.hide(t, "clients", "h-laptop")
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
func (w *hiddenEnv) addHiddenRecords(t *testing.T) {
	t.Helper()

	w.want(t, 202, "DELETE", "/v1/nodes/storage-1?force", "")
	w.want(t, 202, "PATCH", "/v1/tasks/h-task-cl1", `{"retention":{"daily":1}}`)
	w.want(t, 403, "POST", "/v1/clients/h-laptop/enroll", "{}", "Authorization", w.outsiders["eve"])
	w.want(t, 403, "POST", "/v1/backups", `{"task":"h-task-cl1"}`, "Authorization", w.outsiders["olga"])

	w.Must(t, "user:admin", &command.CallServer{
		ID:     "v1",
		Method: "POST",
		Path:   "/sep/api/v2/clients/hush-client/update",
	})

	w.Must(t, "node:"+carrierOf(t, w.testEnv, "v1"),
		&command.ObserveObjects{Server: "v1", Kind: fsm.ServerClient, Objects: []fsm.Observed{{Name: "hush-client"}}},
		&command.ObserveObjects{
			Server:  "v1",
			Kind:    fsm.ServerACL,
			Objects: []fsm.Observed{{Name: "clients/hush-client"}},
		})

	w.Must(t, "plan:members", &command.MarkNode{ID: "n2", From: fsm.Online, To: fsm.Offline})
	w.want(t, 409, "DELETE", "/v1/nodes/storage-1", "")
	w.queueAllAlerts(t)
	w.Must(t, "plan:members", &command.MarkNode{ID: "n2", From: fsm.Offline, To: fsm.Online})

	w.Must(t, "user:admin", &command.SilenceAlert{
		Alert:  fsm.AlertID("node_offline", "nodes", "h-agent"),
		Reason: "hush",
	})
}

func (w *hiddenEnv) queueAllAlerts(t *testing.T) {
	t.Helper()

	w.want(t, 200, "PUT", "/v1/mail-server?untested", `{"address":"mail:587","from":"bcm@example.org"}`)
	receiver := w.want(t, 201, "POST", "/v1/receivers", `{"name":"duty","type":"email","to":["ops@example.org"]}`)

	alerts, err := notificationapi.CurrentAlerts(w.api, w.view())
	if err != nil {
		t.Fatal(err)
	}

	for i, a := range alerts {
		w.Must(t, "system:notify", &command.QueueNotifications{Items: []fsm.NewNotification{{
			ID:       fmt.Sprint("notification-", i),
			Receiver: fmt.Sprint(receiver["id"]),
			Type:     fsm.AlertNotification,
			Alerts:   []fsm.NotifiedAlert{{ID: a.ID, Severity: a.Severity, Text: a.Text}},
		}}})
	}
}

// hiddenFiles is a [fakeFiles] that also has snapshots of the hidden task of the visible client.
type hiddenFiles struct{ fakeFiles }

func (s hiddenFiles) Snapshots(ctx context.Context, in backend.Stored) ([]backend.Snapshot, error) {
	all, err := s.fakeFiles.Snapshots(ctx, in)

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

	return s.fakeFiles.List(ctx, in, path, page)
}
