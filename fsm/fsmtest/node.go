package fsmtest

import (
	"fmt"
	"time"

	"bcm/fsm"
	"bcm/fsm/command"
)

// Enrolling returns the command for a join token with which the machine mail enrols: a new client
// with a task, or the client with the given id.
func Enrolling(id, client string) *command.CreateToken {
	e := &fsm.Enrolment{Client: client}
	if client == "" {
		e.New = &fsm.NewClient{
			ID:         "c-" + id,
			Name:       id,
			Repository: fsm.NewRepository{ID: "r-" + id, Password: []byte("sealed")},
		}

		e.Schedule = &fsm.NewSchedule{ID: "s-" + id, Name: "nightly", Cron: "0 1 * * *"}
		e.Task = &fsm.NewTask{
			ID:       "t-" + id,
			Name:     id,
			Client:   "c-" + id,
			Source:   fsm.Source{Paths: []string{"/"}},
			Schedule: "nightly",
		}
	}

	return &command.CreateToken{
		ID:        "jt-" + id,
		Kind:      fsm.JoinToken,
		Hash:      []byte(id),
		Roles:     []string{fsm.RoleClient},
		Uses:      1,
		TTL:       time.Hour,
		Enrolment: e,
	}
}

// Enrol lets a machine join as the agent of a client, and marks it online.
func (env *Env) Enrol(id, client string) {
	env.T.Helper()
	env.MustApply("user:adm", Enrolling(id, client))
	env.MustApply("system:join", env.Joining(id, "jt-"+id, id, fsm.RoleClient))
	env.MustApply("plan:members", &command.MarkNode{
		ID:       id,
		From:     fsm.Joining,
		To:       fsm.Online,
		LastSeen: env.Now,
	})
}

// Join admits a node by a token and marks it online.
func (env *Env) Join(id string, roles ...string) {
	env.T.Helper()
	env.MustApply("system:test", &command.CreateToken{
		ID:    "jt-" + id,
		Kind:  fsm.JoinToken,
		Hash:  []byte(id),
		Roles: roles,
		Uses:  1,
		TTL:   time.Hour,
	})

	env.MustApply("system:join", env.Joining(id, "jt-"+id, id, roles...))
	env.MustApply("plan:members", &command.MarkNode{
		ID:       id,
		From:     fsm.Joining,
		To:       fsm.Online,
		LastSeen: env.Now,
	})
}

// Joining returns the command with which a node joins.
func (env *Env) Joining(id, token, secret string, roles ...string) *command.JoinNode {
	return &command.JoinNode{
		Token:  token,
		Secret: []byte(secret),
		Key:    []byte("key of " + id),
		Node: fsm.NewNode{
			ID:          id,
			Name:        "name-" + id,
			Roles:       roles,
			Addresses:   fsm.Addresses{Storage: id + ":7446"},
			Understands: fsm.Version,
		},
		Certificate: fsm.Certificate{ID: "cert-" + id, NotAfter: StartTime.Add(24 * time.Hour)},
	}
}

// BucketReport returns a report of the bucket "store", which somebody has tampered with.
func BucketReport() *command.ReportBucket {
	return &command.ReportBucket{Report: fsm.BucketReport{
		StoreID:   "store",
		Location:  fsm.BucketLocation{Endpoint: "https://s3.example.org", Name: "backups", Prefix: "bcm/"},
		Prices:    fsm.BucketPrices{Currency: "EUR", Storage: 5.99},
		Check:     fsm.BucketCheck{At: StartTime, Capabilities: fsm.BucketCapabilities{ObjectLock: true}},
		Locks:     fsm.BucketLocks{Mode: fsm.ComplianceLock, Period: time.Hour, FirstEnd: StartTime.Add(time.Hour)},
		Tampering: fsm.Tampering{LastSeen: StartTime, Objects: 1, Examples: []string{"blobs/r-cloud/p1"}},
	}}
}

// JoinBucket adds a storage that reports the bucket "store".
func (env *Env) JoinBucket(id string) {
	env.T.Helper()
	env.Join(id, fsm.RoleStorage)
	env.MustApply("node:"+id, BucketReport())
}

// Election returns the command that makes a storage the owner of the bucket "store".
func (env *Env) Election(node string) *command.ElectOwner {
	b, _ := env.View().Buckets.Get("store")
	return &command.ElectOwner{ID: b.ID, Node: node, From: b.Fence}
}

// FillBucket adds k1 as the owner of the bucket "store", which has a backup in repository r-cloud.
func (env *Env) FillBucket() {
	env.T.Helper()
	env.JoinBucket("k1")
	env.MustApply("plan:elect", env.Election("k1"))
	env.MustApply("user:root", &command.CreateClient{
		ID:         "c-cloud",
		Name:       "cloud",
		Repository: fsm.NewRepository{ID: "r-cloud", Password: []byte("sealed")},
	}, &command.CreateBackup{ID: "in-cloud", Client: "cloud", Source: &fsm.Source{Paths: []string{"/x"}}})

	env.MustApply("plan:test", &command.PutAssignment{Client: "c-cloud", Storages: []string{"k1"}},
		&command.AssignBackup{
			ID:       "in-cloud",
			From:     fsm.Queued,
			Node:     "b1",
			Storages: []string{"k1"},
		})

	env.MustApply("node:b1", &command.FinishBackup{
		ID:      "in-cloud",
		Attempt: 1,
		Outcome: fsm.Outcome{Status: fsm.Succeeded, Snapshot: "snap-cloud"},
	})

	env.MustApply("node:k1", &command.ReportUsage{Reports: []fsm.UsageReport{{
		Repository: "r-cloud",
		Blobs:      3,
		Bucket:     fsm.BucketShare{Locked: 7},
	}}})
}

// AddAgent adds an agent on the server's host, h1.
func (env *Env) AddAgent() {
	env.T.Helper()
	env.Join("h1", fsm.RoleSesam)
	env.MustApply("user:root", &command.UpdateServer{ID: "v1", Via: new("name-h1")})
	env.MustApply("plan:sync", &command.AssignMonitor{ID: "v1", From: env.Server().Monitor, To: "h1"})
	env.MustApply("node:h1", &command.ObserveServer{ID: "v1", Release: "5.2"})
}

// PairFor returns the command that gives the server a certificate for thirty days.
func (env *Env) PairFor(id string) *command.InstallKeyPair {
	return &command.InstallKeyPair{
		Job: "job-" + id,
		Certificate: fsm.Certificate{
			ID:          id,
			Node:        "v1",
			PEM:         []byte("pem " + id),
			Sealed:      []byte("sealed"),
			NotBefore:   env.Now,
			NotAfter:    env.Now.Add(30 * fsm.Day),
			Fingerprint: fmt.Sprintf("%064x", len(env.Log)),
		},
	}
}

// Install makes h1 carry out the order.
func (env *Env) Install(id string, out fsm.Outcome) {
	env.T.Helper()
	env.FinishPair("h1", id, out)
}

// FinishPair lets a node report how the installation of a certificate ended.
func (env *Env) FinishPair(node, id string, out fsm.Outcome) {
	env.T.Helper()
	env.MustApply("plan:certify", &command.AssignJob{ID: "job-" + id, From: fsm.Queued, Node: node})
	env.MustApply("node:"+node, &command.FinishJob{ID: "job-" + id, Attempt: 1, Outcome: out})
}
