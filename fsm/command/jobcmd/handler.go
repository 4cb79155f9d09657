package jobcmd

import (
	"cmp"
	"maps"
	"slices"

	"bcm/fsm"
	"bcm/fsm/access"
	"bcm/fsm/catalog"
	"bcm/fsm/command/catalogcmd"
	"bcm/fsm/command/certcmd"
	"bcm/fsm/command/sesamcmd"
	"bcm/fsm/grid"
	"bcm/fsm/remote"
	"bcm/fsm/sesamstate"
	"bcm/fsm/sesamsync"
)

// forgetHandler creates and ends jobs of the kind [catalog.ForgetJob].
type forgetHandler struct{ baseHandler }

func (forgetHandler) uncancellable(*catalog.Job) string {
	return "a deleted backup cannot be brought back"
}

func (forgetHandler) record(tx *fsm.Tx, j *catalog.Job, _ *fsm.Outcome) {
	if good(j) {
		catalogcmd.MarkChanged(tx, j.Repository, false)
	}
	if j.Status != fsm.Succeeded {
		return
	}

	old, ok := tx.Backups.Get(j.Backup)
	if ok && old.Status == fsm.Deleted {
		b := *old
		b.Snapshot = ""
		fsm.Put(tx, tx.Backups, &b)
	}

	catalogcmd.ChangeRepository(tx, j.Repository, func(r *catalog.Repository) { r.ForgottenAt = tx.At })
}

// jobHandler has the steps that differ between the kinds of jobs.
type jobHandler interface {
	// request copies the fields of the kind from a command to the new job. The handlers of all
	// kinds get this call, so each can refuse its fields in a job of another kind.
	request(tx *fsm.Tx, c *CreateJob, j *catalog.Job) error
	// prepare sets the defaults of a new job and validates it.
	prepare(tx *fsm.Tx, c *CreateJob, j *catalog.Job) error
	// uncancellable returns why nobody can cancel the job now, "" when users can.
	uncancellable(j *catalog.Job) string
	// record updates the rest of the state when the job has ended.
	record(tx *fsm.Tx, j *catalog.Job, o *fsm.Outcome)
}

// jobHandlers has a handler for each kind of job.
var jobHandlers = map[catalog.JobKind]jobHandler{
	catalog.RestoreJob: restoreHandler{},
	catalog.VerifyJob:  verifyHandler{},
	catalog.DrillJob:   drillHandler{},
	catalog.PruneJob:   pruneHandler{},
	catalog.CopyJob:    copyHandler{},
	catalog.ScrubJob:   scrubHandler{},
	catalog.ForgetJob:  forgetHandler{},
	catalog.LaunchJob:  launchHandler{},
	catalog.SyncJob:    syncHandler{},
	catalog.CertifyJob: certifyHandler{},
}

// baseHandler has the steps of a kind of job without special rules.
type baseHandler struct{}

func (baseHandler) request(*fsm.Tx, *CreateJob, *catalog.Job) error { return nil }
func (baseHandler) prepare(*fsm.Tx, *CreateJob, *catalog.Job) error { return nil }
func (baseHandler) uncancellable(*catalog.Job) string               { return "" }

// jobRights has the right that a user needs for a kind of job. Only the cluster creates the others.
var jobRights = map[catalog.JobKind]access.Right{
	catalog.RestoreJob: access.BackupsRestore,
	catalog.VerifyJob:  access.BackupsRun,
	catalog.DrillJob:   access.BackupsRun,
	catalog.PruneJob:   access.DataWrite,
	catalog.CopyJob:    access.DataWrite,
	catalog.ScrubJob:   access.DataWrite,
	catalog.LaunchJob:  access.BackupsRun,
	catalog.CertifyJob: access.CertificatesWrite,
}

// certifyHandler creates and ends jobs of the kind [catalog.CertifyJob].
type certifyHandler struct{ baseHandler }

func (certifyHandler) uncancellable(j *catalog.Job) string {
	if j.Status.Live() {
		return "the installation of a certificate cannot be cancelled once it has begun; install another one afterwards"
	}
	return ""
}

// record records the result of an order to install a certificate. After a success,
// the cluster expects the new certificate from the server.
func (certifyHandler) record(tx *fsm.Tx, j *catalog.Job, _ *fsm.Outcome) {
	h, err := tx.CertificateTarget(j.Server)
	is, ok := tx.Certificates.Get(j.Certificate)
	if err != nil || !ok {
		return // it has been removed since
	}

	cert, pair := *is, h.Pair()
	cert.Sealed = nil
	if j.Status == fsm.Succeeded || j.Status == fsm.Warning {
		pair = grid.PairState{Certificate: cert.ID}
		cert.InstalledAt = tx.At
		if h.Server != nil {
			n, s := *h.Node, *h.Server
			n.NotAfter, s.Fingerprint = cert.NotAfter, cert.Fingerprint
			fsm.Put(tx, tx.Nodes, &n)
			h.Server = &s
		}

		certcmd.DropPairs(tx, j.Server, cert.ID)
	} else {
		pair.Fail(tx.At, j.Error)
		cert.Error = cmp.Or(j.Error, string(j.Status))
	}

	certcmd.SetPair(h, tx, pair)
	fsm.Put(tx, tx.Certificates, &cert)
}

// delivered records that a server has got the password with that ciphertext.
func delivered(tx *fsm.Tx, user, server string, sealed []byte) {
	p, ok := tx.Passwords.Get(user)
	if ok && slices.Equal(p.Sealed, sealed) { // otherwise it has been changed again since
		sesamcmd.StopWaiting(tx, p, server)
	}
}

// launchHandler creates and ends jobs of the kind [catalog.LaunchJob].
type launchHandler struct{ baseHandler }

func (launchHandler) record(_ *fsm.Tx, j *catalog.Job, o *fsm.Outcome) { j.Snapshot = o.Snapshot }

// syncHandler creates and ends jobs of the kind [catalog.SyncJob].
type syncHandler struct{ baseHandler }

func (syncHandler) uncancellable(*catalog.Job) string {
	return "an order to a server cannot be cancelled; make the server standalone"
}

// carriedOut returns the steps of an order that were carried out, as far as that is known.
func carriedOut(o *fsm.Outcome, steps []fsm.Step) (done []fsm.Step) {
	if o.Status != fsm.Succeeded && len(o.Undone) == 0 {
		return nil
	}

	for i := range steps {
		if !slices.Contains(o.Undone, int32(i)) {
			done = append(done, steps[i])
		}
	}

	return done
}

// record records in a server how an order to it has ended. Steps that were carried out
// are not repeated, even if others failed.
func (syncHandler) record(tx *fsm.Tx, j *catalog.Job, o *fsm.Outcome) {
	old, ok := tx.Servers.Get(j.Server)
	if !ok {
		return
	}

	s, carried := *old, carriedOut(o, j.Steps)
	for i := range carried {
		step := &carried[i]
		m, ok := tx.RemoteObject(s.ID, step.Kind, step.Name)
		if ok && len(m.Facts.Diff(&step.Facts)) == 0 {
			markDone(tx, m, step.Do)
		}

		switch {
		case len(step.Sealed) == 0:
		case step.Kind == fsm.ServerCredential:
			s.Secrets = maps.Clone(s.Secrets)
			if s.Secrets == nil {
				s.Secrets = make(map[string]uint64)
			}
			s.Secrets[step.User] = step.Version
		default:
			delivered(tx, step.User, s.ID, step.Sealed)
		}
	}

	if !j.Cancel { // after a cancellation the server is standalone, and its progress does not matter
		steps := sesamsync.Compare(tx.Tables, &s)
		if len(s.Sync.Owed) > 0 {
			still := remote.Wishes(steps)
			s.Sync.Owed = slices.DeleteFunc(slices.Clone(s.Sync.Owed), func(wish uint64) bool {
				return !remote.HasWish(still, wish)
			})
		}

		s.Sync.End(j.Steps, remote.Rejected(steps, j.Steps), j.Status != fsm.Succeeded,
			o.AllTried || j.Status == fsm.Succeeded, j.Error, tx.At)
	}

	fsm.Put(tx, tx.Servers, &s)
	j.DropSecrets()
}

// markDone records in an object of a server what the cluster has done with it, and that the
// last change there was the cluster's.
func markDone(tx *fsm.Tx, m *sesamstate.RemoteObject, do fsm.StepKind) {
	done := *m
	done.ChangedBy = access.OriginCluster
	done.Ours = m.Ours || do == fsm.CreateStep || do == fsm.ChangeStep
	done.Held = m.Held || do == fsm.DisableStep
	fsm.Put(tx, tx.RemoteObjects, &done)
}
