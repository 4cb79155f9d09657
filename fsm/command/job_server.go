package command

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// certifyHandler creates and ends jobs of the kind [fsm.CertifyJob].
type certifyHandler struct{ baseHandler }

func (certifyHandler) whyUncancellable(j *fsm.Job) string {
	if j.Status.Live() {
		return "the installation of a certificate cannot be cancelled once it has begun; install another one afterwards"
	}
	return ""
}

// record records the result of an order to install a certificate. After a success,
// the cluster expects the new certificate from the server.
func (certifyHandler) record(tx *fsm.Tx, j *fsm.Job, _ *fsm.Outcome) {
	target, err := tx.CertificateTarget(j.Server)
	stored, ok := tx.Certificates.Get(j.Certificate)
	if err != nil || !ok {
		return // it has been removed since
	}

	target.Port = stored.Port
	cert, pair := *stored, target.KeyPair()
	if j.Status == fsm.Succeeded || j.Status == fsm.Warning {
		pair = fsm.KeyPairState{Certificate: cert.ID, Shared: pair.Shared}
		cert.InstalledAt = tx.At
		if target.Server != nil {
			target.Server = recordInstallation(tx, target, &cert)
		}

		dropKeyPairs(tx, j.Server, func(c *fsm.Certificate) bool { return c.Port == cert.Port && c.ID != cert.ID })
	} else {
		pair.Fail(tx.At, j.Error)
	}

	if cert.ID != pair.Certificate {
		cert.Sealed, cert.Error = nil, cmp.Or(j.Error, string(j.Status))
	} else if target.Server == nil || tx.ReplaysBefore(15) {
		cert.Sealed = nil // only servers get their certificate again
	}

	setKeyPairState(tx, target, pair)
	fsm.Put(tx, tx.Certificates, &cert)
}

// launchHandler creates and ends jobs of the kind [fsm.LaunchJob].
type launchHandler struct{ baseHandler }

func (launchHandler) record(_ *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	j.Snapshot, j.Answered = o.Snapshot, o.AllTried && j.Move != ""
}

// syncHandler creates and ends jobs of the kind [fsm.SyncJob].
type syncHandler struct{ baseHandler }

func (syncHandler) whyUncancellable(*fsm.Job) string {
	return "an order to a server cannot be cancelled; make the server standalone"
}

// record records in a server how an order to it has ended. Steps that were carried out
// are not repeated, even if others failed.
func (syncHandler) record(tx *fsm.Tx, j *fsm.Job, o *fsm.Outcome) {
	old, ok := tx.Servers.Get(j.Server)
	if !ok {
		return
	}

	s, carried := *old, completedSteps(o, j.Steps)
	for i := range carried {
		step := &carried[i]
		m, ok := tx.RemoteObject(s.ID, step.Kind, step.Name)
		if ok && len(m.Facts.Diff(&step.Facts)) == 0 {
			recordCompletedStep(tx, m, step, j)
		}

		confirmStep(tx, &s, step)
		switch {
		case len(step.Sealed) == 0 && step.ResetPassword:
			awaitPassword(tx, s.ID, step.User)
		case len(step.Sealed) == 0 && step.Kind == fsm.ServerUser && step.Do == fsm.CreateStep && step.Object == "":
			markPasswordMissing(tx, &s, step.Name)
		case len(step.Sealed) == 0:
		case step.Kind == fsm.ServerCredential:
			s.SecretVersions = maps.Clone(s.SecretVersions)
			if s.SecretVersions == nil {
				s.SecretVersions = make(map[string]uint64)
			}
			s.SecretVersions[step.User] = step.Version
		default:
			recordPasswordDelivery(tx, step.User, s.ID, step.Sealed)
		}
	}

	if !j.Cancel { // after a cancellation the server is standalone, and its progress does not matter
		steps := sesamsync.Compare(tx.Tables, &s)
		settlePairings(tx, &s, steps)

		if len(s.Sync.PendingSteps) > 0 {
			remaining := fsm.StepHashes(steps)
			s.Sync.PendingSteps = slices.DeleteFunc(slices.Clone(s.Sync.PendingSteps), func(wish uint64) bool {
				return !fsm.ContainsHash(remaining, wish)
			})
		}

		s.Sync.End(j.Steps, fsm.RejectedStep(steps, j.Steps), j.Status != fsm.Succeeded,
			o.AllTried || j.Status == fsm.Succeeded, j.Error, tx.At)
	}

	fsm.Put(tx, tx.Servers, &s)
	j.DropSecrets()
}

// completedSteps returns the steps of an order that were carried out, as far as that is known.
func completedSteps(o *fsm.Outcome, steps []fsm.Step) (done []fsm.Step) {
	if o.Status != fsm.Succeeded && len(o.UndoneSteps) == 0 {
		return nil
	}

	for i := range steps {
		if !slices.Contains(o.UndoneSteps, int32(i)) {
			done = append(done, steps[i])
		}
	}

	return done
}

// recordCompletedStep records in an object of a server what the cluster has done with it, and that
// the last change there was the cluster's.
func recordCompletedStep(tx *fsm.Tx, m *fsm.RemoteObject, step *fsm.Step, j *fsm.Job) {
	done := *m
	if m.Kind == fsm.ServerUser && m.UpdatedAt < j.CreatedAt && !tx.ReplaysBefore(9) {
		done.Changed = 0 // the report of this change comes later, and must not look like a reset of the password
	}

	done.ChangedBy = fsm.OriginCluster
	done.Managed = m.Managed || !hasPairings(tx) && (step.Do == fsm.CreateStep || step.Do == fsm.ChangeStep)

	// A take-over undoes only the lock-out at the change of the mode, not the repair of a later account.
	s, _ := tx.Servers.Get(j.Server)
	isLockOut := step.Do == fsm.DisableStep && step.Object == "" && (s.Sync.At == 0 || !hasPairings(tx))
	done.DisabledByCluster = m.DisabledByCluster || isLockOut
	fsm.Put(tx, tx.RemoteObjects, &done)
}

// recordPasswordDelivery records that a server has got the password with that ciphertext.
func recordPasswordDelivery(tx *fsm.Tx, user, server string, sealed []byte) {
	p, ok := tx.Passwords.Get(user)
	if ok && slices.Equal(p.Sealed, sealed) { // otherwise the password has been changed again since
		removePasswordRecipient(tx, p, server)
	}
}

// CreateLaunch makes a server run one of its tasks.
type CreateLaunch struct {
	ID     string    `cbor:"id"`
	Server string    `cbor:"server"` // id or name of its node
	Task   string    `cbor:"task"`   // name on the server
	Level  fsm.Level `cbor:"level,omitempty"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *CreateLaunch) AuditObject() (noun, ref string) { return fsm.NodeSchema.Name, c.Server }

// Apply refuses a task that is already running there, and a server that cannot be reached.
func (c *CreateLaunch) Apply(tx *fsm.Tx) (string, error) {
	if err := fsm.CheckNewID(tx.Jobs, "job", c.ID); err != nil {
		return "", err
	}

	n, ok := tx.Nodes.Find(c.Server)
	if !ok {
		return "", fsm.MissingObject("node", c.Server)
	}

	node, s, err := findServer(tx, n.ID)
	if err != nil {
		return "", err
	}

	m, ok := tx.RemoteObject(s.ID, fsm.ServerTask, c.Task)
	if !ok {
		return "", fsm.InvalidField("task", "server %s has no task %q", node.Ref(), c.Task)
	}
	if err := tx.CheckAccess(tx.GuardsOf(m)...); err != nil {
		return "", err
	}

	level := c.Level
	if level == "" {
		level = fsm.Full
	}
	if err := level.Check(); err != nil {
		return "", err
	}
	if !s.Reachable() {
		return "", fsm.Errorf(fsm.Conflict, "server %s cannot be reached (%s)", node.Ref(), whyUnreachable(s))
	}
	if why := node.WhyUnready(fsm.RoleSesam); why != "" {
		return "", fsm.Errorf(fsm.Conflict, "server %s cannot run tasks now: %s", node.Ref(), why)
	}

	for j := range tx.Jobs.By("launched", s.ID) {
		if j.Launch.Task == c.Task {
			return "", fsm.Errorf(fsm.Conflict, "task %s runs on %s already, as job %s", c.Task, node.Ref(), j.ID)
		}
	}

	fsm.Put(tx, tx.Jobs, &fsm.Job{
		ID:            c.ID,
		Run:           fsm.Run{Status: fsm.Queued},
		Kind:          fsm.LaunchJob,
		By:            tx.By,
		Server:        s.ID,
		LaunchPayload: fsm.LaunchPayload{Launch: &fsm.Launch{Task: c.Task, Level: level}},
	})

	tx.Detail = fmt.Sprintf("task %s, %s", c.Task, level)
	return c.ID, nil
}
