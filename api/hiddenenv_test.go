package api

import (
	"context"
	"fmt"
	"testing"
	"time"

	"bcm/api/backend"
	"bcm/api/notificationapi"
	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/alerting"
	"bcm/fsm/catalog"
	"bcm/fsm/command/accesscmd"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/clustercmd"
	"bcm/fsm/command/gridcmd"
	"bcm/fsm/command/jobcmd"
	"bcm/fsm/command/notifycmd"
	"bcm/fsm/command/sesamcmd"
	"bcm/fsm/command/tokencmd"
	"bcm/fsm/grid"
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
		&accesscmd.CreateGroup{
			ID:     "g-eve",
			Name:   "Nearly all",
			Rank:   access.ACLExemptRank - 1,
			Rights: []access.Right{access.All},
		},
		&accesscmd.CreateGroup{
			ID:     "g-insiders",
			Name:   "Insiders",
			Rank:   10,
			Rights: []access.Right{access.DataRead},
		},
	)

	for name, group := range map[string]string{
		"eve":  "Nearly all",
		"olga": access.Operators,
		"bert": access.BackupUsers,
		"rita": access.RestoreUsers,
		"audi": access.Auditors,
		"lena": access.Operators,
	} {
		w.Must(t, "user:root",
			&accesscmd.CreateUser{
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
	w.Must(t, "user:admin", &accesscmd.PutACL{
		Noun:   noun,
		Object: id,
		Users:  []string{"lena"},
		Groups: []string{"Insiders"},
	})
}

func (w *hiddenEnv) clientWithRepository(id, name string) *catalogcmd.CreateClient {
	repository := id + "-repository"
	password := pki.Seal(w.key, "repository/"+repository, []byte("open sesame"))

	return &catalogcmd.CreateClient{
		ID:         id,
		Name:       name,
		Repository: catalog.NewRepository{ID: repository, Password: password},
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
		&catalogcmd.CreateClient{ID: "h-sharer", Name: "hush-sharer", SharedRepository: "open"},
		&catalogcmd.CreateSchedule{
			ID:   "h-schedule",
			Name: "hush-schedule",
			Cron: "30 2 * * *",
			Zone: "Europe/Berlin",
		})

	for _, client := range []string{"h-client", "h-inside", "h-sharer", "cl1"} {
		task := "h-task-" + client
		good := "h-good-" + client
		bad := "h-bad-" + client
		w.Must(t, "user:admin", &catalogcmd.CreateTask{
			ID:        task,
			Name:      "hush-task-" + client,
			Client:    client,
			Source:    fsm.Source{Paths: []string{"/srv/hush"}},
			Retention: fsm.Retention{Daily: 7},
			Schedule:  "h-schedule",
		})

		if !w.view().Assignments.Has(client) {
			w.Must(t, "plan:assign",
				&catalogcmd.PutAssignment{Client: client, Managers: []string{"n1"}, Storages: []string{"n2"}})
		}

		w.backup(t, good, task)
		w.finish(t, good, fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-" + good})
		w.backup(t, bad, task)
		w.finish(t, bad, fsm.Outcome{Status: fsm.Failed, Error: "/srv/hush is missing"})
		w.Must(t, "user:admin", &jobcmd.CreateJob{ID: "h-job-" + client, Kind: catalog.VerifyJob, Backup: good})
	}

	w.Must(t, "user:admin", &jobcmd.CreateJob{ID: "shared-job", Kind: catalog.VerifyJob, Repository: "open"})
	w.Must(t, "plan:place", &jobcmd.AssignJob{ID: "shared-job", From: fsm.Queued, Node: "n1"})
	w.Must(t, "node:n1", &jobcmd.StartJob{ID: "shared-job", Attempt: 1}, &jobcmd.FinishJob{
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
	w.Must(t, "node:n1", &catalogcmd.FinishBackup{ID: backup, Attempt: 1, Outcome: outcome})
}

// addHiddenAgents hides a client with a replaced agent, an offline agent and an unused enrolment.
func (w *hiddenEnv) addHiddenAgents(t *testing.T) {
	t.Helper()

	for i, node := range []string{"h-old-agent", "h-agent"} {
		enrols := &catalog.Enrolment{Client: "h-laptop"}
		if i == 0 {
			enrols = &catalog.Enrolment{New: (*catalog.NewClient)(w.clientWithRepository("h-laptop", "hush-laptop"))}
		}

		token := laptopToken(node+"-token", enrols)
		w.Must(t, "user:admin", token)
		w.Must(t, "system:join", &gridcmd.JoinNode{
			Token:  token.ID,
			Secret: token.Hash,
			Key:    []byte(node),
			Node: grid.NewNode{
				ID:          node,
				Name:        fmt.Sprint("hush-node-", i),
				Roles:       token.Roles,
				Site:        "hush-site",
				Understands: fsm.Version,
			},
			Certificate: grid.Certificate{
				Meta:     fsm.Meta{ID: node + "-certificate"},
				Roles:    token.Roles,
				NotAfter: fsm.At(w.Clock().Add(time.Hour)),
			},
		})

		w.Must(t, "node:"+node, &fsm.ClaimNode{ID: node, Instance: "first", Place: "hush-host"})
		w.Must(t, "plan:members", &gridcmd.MarkNode{ID: node, From: grid.Joining, To: grid.Offline})
	}

	w.Must(t, "user:admin", laptopToken("h-token", &catalog.Enrolment{Client: "h-laptop"}))
	w.hide(t, "clients", "h-laptop")
}

func laptopToken(id string, enrols *catalog.Enrolment) *tokencmd.CreateToken {
	return &tokencmd.CreateToken{
		ID:        id,
		Kind:      access.JoinToken,
		Name:      "agent of hush-laptop",
		Hash:      pki.HashSecret(id),
		Roles:     []string{grid.RoleClient},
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

	w.Must(t, "user:admin", &clustercmd.CallServer{
		ID:     "v1",
		Method: "POST",
		Path:   "/sep/api/v2/clients/hush-client/update",
	})

	w.Must(t, "node:"+carrierOf(t, w.testEnv, "v1"),
		&sesamcmd.ObserveObjects{Server: "v1", Kind: fsm.ServerClient, Objects: []fsm.Observed{{Name: "hush-client"}}},
		&sesamcmd.ObserveObjects{
			Server:  "v1",
			Kind:    fsm.ServerACL,
			Objects: []fsm.Observed{{Name: "clients/hush-client"}},
		})

	w.Must(t, "plan:members", &gridcmd.MarkNode{ID: "n2", From: grid.Online, To: grid.Offline})
	w.want(t, 409, "DELETE", "/v1/nodes/storage-1", "")
	w.queueAllAlerts(t)
	w.Must(t, "plan:members", &gridcmd.MarkNode{ID: "n2", From: grid.Offline, To: grid.Online})

	w.Must(t, "user:admin", &notifycmd.SilenceAlert{
		Alert:  alerting.AlertID("node_offline", "nodes", "h-agent"),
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
		w.Must(t, "system:notify", &notifycmd.QueueNotifications{Items: []alerting.NewNotification{{
			ID:       fmt.Sprint("notification-", i),
			Receiver: fmt.Sprint(receiver["id"]),
			Type:     alerting.AlertNotification,
			Alerts:   []alerting.NotifiedAlert{{ID: a.ID, Severity: a.Severity, Text: a.Text}},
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
