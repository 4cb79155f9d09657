package clusterapi

import (
	"io"
	"time"

	"bcm/api/health"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
	"bcm/pki/kit"
)

// StateCopies describes the copies of the cluster's state on its storages. The cluster can be
// recovered from them after the loss of all managers.
type StateCopies struct {
	// off without a passphrase; waiting for the first copy and rehearsal; failing if either failed
	// or is overdue; otherwise good
	Status string `json:"status"`

	// Reason for the status failing
	Problem string `json:"problem,omitempty"`

	// Time at which the passphrase was set; null if there is none
	PassphraseAt *time.Time `json:"passphrase_at"`

	// Interval between copies; 0s for never
	Every string `json:"every" example:"1h0m0s"`

	// Number of newest copies to keep
	KeepLast int `json:"keep_last"`

	// Number of days for which the newest copy of the day is kept
	KeepDaily int `json:"keep_daily"`

	// Interval between recovery rehearsals; 0s for never
	RehearseEvery string `json:"rehearse_every"`

	// The newest copy; null before the first
	Newest *StateCopy `json:"newest"`

	// Whether a requested copy has not been attempted yet
	CopyWanted bool `json:"copy_wanted"`

	// Reason why the last copy failed or did not reach all storages
	CopyError string `json:"copy_error,omitempty"`

	// Time of the next copy; null if none is due
	NextAt *time.Time `json:"next_at"`

	// The last rehearsal; null before the first
	Rehearsal *StateRehearsal `json:"rehearsal"`

	// Whether a requested rehearsal has not been attempted yet
	RehearsalWanted bool `json:"rehearsal_wanted"`

	// Time of the last successful rehearsal with the current passphrase; null if there was none
	RehearsedAt *time.Time `json:"rehearsed_at"`

	// Time of the next rehearsal; null if none is due
	NextRehearsal *time.Time `json:"next_rehearsal_at"`
}

// StateCopy is a copy of the cluster's state on storages.
type StateCopy struct {
	Name     string    `json:"name"`
	StoredAt time.Time `json:"stored_at"`

	// Index of the copied state
	Index uint64 `json:"index"`

	Bytes int64 `json:"bytes"`

	// Names of the storages that have the copy
	Storages []string `json:"storages"`
}

// StateRehearsal is an attempt to recover a manager from a copy, in a scratch directory.
type StateRehearsal struct {
	At time.Time `json:"at"`
	OK bool      `json:"ok"`

	// Name of the copy
	Copy string `json:"copy"`

	// Time at which the copy was stored
	StoredAt time.Time `json:"stored_at"`

	// Name of the storage from which the copy was read
	Storage string `json:"storage,omitempty"`

	Error string `json:"error,omitempty"`
}

// StateCopiesChange changes how copies of the state are made and kept. Absent fields stay as they
// are.
type StateCopiesChange struct {
	// Key pair that encrypts the copies from now on
	Key *StateKeyInput `json:"key,omitempty"`

	// Delete the key and make no more copies; existing copies stay
	Off bool `json:"off,omitempty"`

	// Interval between copies: at least 1m, or 0 for never
	Every *string `json:"every,omitempty"`

	KeepLast  *int `json:"keep_last,omitempty"`
	KeepDaily *int `json:"keep_daily,omitempty"`

	// Interval between rehearsals: at least 1m, or 0 for never
	RehearseEvery *string `json:"rehearse_every,omitempty"`

	// Make a copy now
	Copy bool `json:"copy,omitempty"`

	// Rehearse a recovery now
	Rehearse bool `json:"rehearse,omitempty"`
}

// StateKeyInput is an age key pair that is created where the user types the passphrase.
// Managers never see the passphrase.
type StateKeyInput struct {
	// Public age key, age1…
	Recipient string `json:"recipient"`

	// Private key as an age file encrypted with the passphrase, in Base64
	Identity []byte `json:"identity"`

	// Private key, AGE-SECRET-KEY-1…; stored encrypted with the cluster key and used for rehearsals
	Secret string `json:"secret"`
}

// RecoveryKitInput has the key that encrypts a recovery kit.
type RecoveryKitInput struct {
	// Public age key, age1…
	Recipient string `json:"recipient"`

	// Private key as an age file encrypted with the passphrase, in Base64
	Identity []byte `json:"identity"`

	// HMAC-SHA-256 of 'bcm recovery kit' with the private key AGE-SECRET-KEY-1…, in Base64
	Proof []byte `json:"proof"`
}

// StateCopyArea defines the routes for recovery kits and for copies of the state.
func StateCopyArea() rest.Area {
	return rest.Area{
		rest.Post("/v1/cluster/recovery-kit", fsm.ClusterWrite, "saveRecoveryKit",
			"Create an encrypted recovery kit", rest.Download("bcm.kit", saveRecoveryKit)),
		rest.Get("/v1/cluster/state-copies", fsm.ClusterRead, "getStateCopies",
			"Get the settings and status of state copies", rest.Handle(getStateCopies)),
		rest.Patch("/v1/cluster/state-copies", fsm.ClusterWrite, "changeStateCopies",
			"Update the settings of state copies", rest.HandleJSON(changeStateCopies)),
	}
}

const (
	copiesOff     = "off"
	copiesWaiting = "waiting"
	copiesGood    = "good"
	copiesFailing = "failing"
)

func showStateCopies(v *fsm.View, now time.Time) StateCopies {
	s := v.StateCopies()
	out := StateCopies{
		Status:          copiesGood,
		Every:           s.Every.String(),
		KeepLast:        s.KeepLast,
		KeepDaily:       s.KeepDaily,
		RehearseEvery:   s.RehearseEvery.String(),
		RehearsedAt:     model.TimeOrNil(s.Rehearsed),
		CopyError:       s.Copying.Error,
		CopyWanted:      s.Copying.Wanted && s.Copying.Failures == 0,
		RehearsalWanted: s.Rehearsing.Wanted && s.Rehearsing.Failures == 0,
	}

	if c := s.Copy; c.Name != "" {
		out.Newest = &StateCopy{
			Name:     c.Name,
			StoredAt: c.At.Time(),
			Index:    c.Index,
			Bytes:    c.Bytes,
			Storages: []string{},
		}

		for _, id := range c.Storages {
			out.Newest.Storages = append(out.Newest.Storages, model.NodeName(v, id))
		}
	}

	if r := s.Rehearsal; r.At != 0 {
		out.Rehearsal = &StateRehearsal{
			At:       r.At.Time(),
			OK:       r.Error == "",
			Copy:     r.Copy,
			StoredAt: r.CopyAt.Time(),
			Error:    r.Error,
		}
		if r.Storage != "" {
			out.Rehearsal.Storage = model.NodeName(v, r.Storage)
		}
	}

	if s.Key == nil {
		out.Status = copiesOff
		return out
	}

	out.PassphraseAt = model.TimeOrNil(s.Key.Since)
	if at, ok := s.CopyDueAt(); ok {
		out.NextAt = model.TimeOrNil(max(at, s.Key.Since))
	}
	if at, ok := s.RehearsalDueAt(); ok {
		out.NextRehearsal = model.TimeOrNil(max(at, s.Key.Since))
	}

	awaitsRehearsal := s.Rehearsed == 0 && s.RehearseEvery != 0
	if problems := health.StateCopyAlerts(s, now); len(problems) > 0 {
		out.Status, out.Problem = copiesFailing, problems[0].Text
	} else if s.Copy.At < s.Key.Since || awaitsRehearsal {
		out.Status = copiesWaiting
	}

	return out
}

func getStateCopies(c *rest.Call) (StateCopies, error) { return showStateCopies(c.View, c.Now()), nil }

func changeStateCopies(c *rest.Call, in *StateCopiesChange) (StateCopies, error) {
	cmd := command.ChangeStateCopies{
		Off:       in.Off,
		KeepLast:  in.KeepLast,
		KeepDaily: in.KeepDaily,
		Copy:      in.Copy,
		Rehearse:  in.Rehearse,
	}

	intervals := []intervalField{
		{"every", in.Every, &cmd.Every},
		{"rehearse_every", in.RehearseEvery, &cmd.RehearseEvery},
	}
	if err := parseIntervals(intervals, "1h or 0"); err != nil {
		return StateCopies{}, err
	}

	if in.Key != nil {
		lock := kit.Lock{Recipient: in.Key.Recipient, Identity: in.Key.Identity}
		if err := lock.Check(); err != nil {
			return StateCopies{}, rest.Invalid("key", "%v", err)
		}
		if _, err := lock.WithSecret(in.Key.Secret); err != nil {
			return StateCopies{}, rest.Invalid("key.secret", "%v", err)
		}

		cmd.Key = &fsm.StateKey{
			Recipient: lock.Recipient,
			Identity:  lock.Identity,
			Secret:    pki.Seal(c.Key, fsm.StateKeyContext, []byte(in.Key.Secret)),
		}
	}

	if _, err := c.Apply(&cmd); err != nil {
		return StateCopies{}, err
	}

	return showStateCopies(c.View, c.Now()), nil
}

// saveRecoveryKit returns everything that a recovery needs, encrypted. It first records the
// download in the audit trail.
func saveRecoveryKit(c *rest.Call, in *RecoveryKitInput) (func(io.Writer) error, error) {
	if c.RecoveryKitContents == nil {
		return nil, fsm.Errorf(fsm.Unavailable, "this manager can't create recovery kits; ask another manager")
	}

	lock := kit.Lock{Recipient: in.Recipient, Identity: in.Identity}
	if err := lock.Check(); err != nil {
		return nil, rest.Invalid("identity", "%v", err)
	}

	v, err := c.Cluster.View(c.Context(), fsm.Linearizable())
	if err != nil {
		return nil, err
	}

	contents, err := c.RecoveryKitContents(v)
	if err != nil {
		return nil, err
	}

	contents.Proof = in.Proof
	if _, err := c.Apply(&command.SaveRecoveryKit{Index: v.Index}); err != nil {
		return nil, err
	}

	return func(to io.Writer) error { return kit.Write(to, lock, contents, v.WriteSnapshot) }, nil
}
