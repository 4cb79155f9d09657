package command

import (
	"strconv"
	"time"

	"bcm/fsm"
	"bcm/fsm/table"
)

// ChangeStateCopies changes how the cluster keeps copies of its own state. Fields that are
// not set stay as they are.
type ChangeStateCopies struct {
	Key           *fsm.StateKey          `cbor:"key,omitempty"`
	Off           bool                   `cbor:"off,omitempty"` // drop the key; existing copies stay
	Every         fsm.Opt[time.Duration] `cbor:"every,omitempty"`
	KeepLast      fsm.Opt[int]           `cbor:"keep_last,omitempty"`
	KeepDaily     fsm.Opt[int]           `cbor:"keep_daily,omitempty"`
	RehearseEvery fsm.Opt[time.Duration] `cbor:"rehearse_every,omitempty"`
	Copy          bool                   `cbor:"copy,omitempty"`     // make a copy now
	Rehearse      bool                   `cbor:"rehearse,omitempty"` // carry out a rehearsal now
}

// Apply implements [fsm.Command].
func (c *ChangeStateCopies) Apply(tx *fsm.Tx) (string, error) {
	s := tx.StateCopies()
	if c.Off {
		s.Key = nil
		s.Copying = fsm.StateCopyAttempts{}
		s.Rehearsing = fsm.StateCopyAttempts{}
		s.Rehearsed = 0
		tx.Detail = "no more copies"
	}

	if c.Key != nil {
		if c.Key.Recipient == "" || len(c.Key.Identity) == 0 || len(c.Key.Secret) == 0 {
			return "", fsm.InvalidField("key", "is incomplete")
		}

		key := *c.Key
		key.Since = tx.At
		s.Key = &key
		s.Copying = fsm.StateCopyAttempts{}
		s.Rehearsing = fsm.StateCopyAttempts{}
		s.Rehearsed = 0
		tx.Detail = "a new passphrase"
	}

	fsm.SetIfGiven(&s.Every, c.Every)
	fsm.SetIfGiven(&s.KeepLast, c.KeepLast)
	fsm.SetIfGiven(&s.KeepDaily, c.KeepDaily)
	fsm.SetIfGiven(&s.RehearseEvery, c.RehearseEvery)

	if err := s.Check(); err != nil {
		return "", err
	}
	if (c.Copy || c.Rehearse) && s.Key == nil {
		return "", fsm.Errorf(fsm.Conflict, "there are no copies of the state yet: set a passphrase first")
	}
	if c.Copy {
		s.Copying = fsm.StateCopyAttempts{Wanted: true}
	}
	if c.Rehearse {
		s.Rehearsing = fsm.StateCopyAttempts{Wanted: true}
	}

	putStateCopies(tx, &s)
	return fsm.StateCopiesSetting, nil
}

func putStateCopies(tx *fsm.Tx, s *fsm.StateCopies) {
	fsm.Put(tx, tx.Settings, &fsm.Setting{ID: fsm.StateCopiesSetting, Value: table.MustEncode(s)})
}

// RecordStateCopy records the result of making a copy of the state. With both a copy and an
// error, some storages do not have the copy.
type RecordStateCopy struct {
	Recipient string         `cbor:"recipient"` // of the key that was used
	Copy      *fsm.StateCopy `cbor:"copy,omitempty"`
	Error     string         `cbor:"error,omitempty"`
}

// Apply implements [fsm.Command].
func (c *RecordStateCopy) Apply(tx *fsm.Tx) (string, error) {
	s, err := stateCopiesForKey(tx, c.Recipient)
	if err != nil {
		return "", err
	}

	if c.Copy != nil {
		s.Copy = *c.Copy
		s.Copying = fsm.StateCopyAttempts{Error: fsm.Truncate(c.Error, fsm.MaxMessage)}
		s.Copying.Wanted = lacksRotationStep(tx, c.Copy)
		s.Copy.At = tx.At
	} else {
		s.Copying.Fail(tx.At, c.Error, time.Minute, 15*time.Minute)
	}

	putStateCopies(tx, &s)
	return fsm.StateCopiesSetting, nil
}

// RecordRehearsal records the result of a rehearsal.
type RecordRehearsal struct {
	Recipient string             `cbor:"recipient"` // of the key that was used
	Rehearsal fsm.StateRehearsal `cbor:"rehearsal"`
}

// Apply implements [fsm.Command].
func (c *RecordRehearsal) Apply(tx *fsm.Tx) (string, error) {
	s, err := stateCopiesForKey(tx, c.Recipient)
	if err != nil {
		return "", err
	}

	s.Rehearsal = c.Rehearsal
	s.Rehearsal.At = tx.At
	s.Rehearsal.Error = fsm.Truncate(c.Rehearsal.Error, fsm.MaxMessage)
	if c.Rehearsal.Error == "" {
		s.Rehearsed, s.Rehearsing = tx.At, fsm.StateCopyAttempts{}
		tx.Detail = "a manager can be recovered from copy " + c.Rehearsal.Copy
	} else {
		s.Rehearsing.Fail(tx.At, c.Rehearsal.Error, 10*time.Minute, 12*time.Hour)
		tx.Detail = "failed: " + s.Rehearsal.Error
	}

	putStateCopies(tx, &s)
	return fsm.StateCopiesSetting, nil
}

// stateCopiesForKey returns the current settings. It returns an error when the key that was
// used has been replaced.
func stateCopiesForKey(tx *fsm.Tx, recipient string) (fsm.StateCopies, error) {
	s := tx.StateCopies()
	if s.Key == nil || s.Key.Recipient != recipient {
		return s, fsm.Errorf(fsm.Conflict, "the passphrase for copies of the state has been changed since")
	}
	return s, nil
}

// SaveRecoveryKit records that a user got all secrets of the cluster, encrypted with a
// passphrase that they chose.
type SaveRecoveryKit struct {
	Index uint64 `cbor:"index"` // of the state in the kit
}

// Apply implements [fsm.Command].
func (c *SaveRecoveryKit) Apply(tx *fsm.Tx) (string, error) {
	tx.SetClusterObject()
	tx.Detail = "with the state of index " + strconv.FormatUint(c.Index, 10)
	return tx.Object.ID, nil
}
