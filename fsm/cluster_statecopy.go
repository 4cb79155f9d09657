package fsm

import (
	"strconv"
	"time"

	"bcm/fsm/check"
	"bcm/fsm/setting"
)

// StateCopiesSetting is the name of the setting that holds a [StateCopies].
const StateCopiesSetting = "state.copies"

// StateNamespace is the namespace on storages for copies of the cluster's state. The ids of
// repositories, which are namespaces as well, have no hyphen.
const StateNamespace = "cluster-state"

// StateKeyPlace is the context that the private key is sealed for with the cluster key.
const StateKeyPlace = "state/key"

// StateCopies returns how the cluster keeps copies of its own state.
func (t *tables) StateCopies() StateCopies {
	s := setting.DefaultStateCopies()
	t.readSetting(StateCopiesSetting, &s)
	return s
}

// ChangeStateCopies changes how the cluster keeps copies of its own state. Fields that are
// not set stay as they are.
type ChangeStateCopies struct {
	Key           *StateKey          `cbor:"key,omitempty"`
	Off           bool               `cbor:"off,omitempty"` // drop the key; existing copies stay
	Every         Opt[time.Duration] `cbor:"every,omitempty"`
	KeepLast      Opt[int]           `cbor:"keep_last,omitempty"`
	KeepDaily     Opt[int]           `cbor:"keep_daily,omitempty"`
	RehearseEvery Opt[time.Duration] `cbor:"rehearse_every,omitempty"`
	Copy          bool               `cbor:"copy,omitempty"`     // make a copy now
	Rehearse      bool               `cbor:"rehearse,omitempty"` // carry out a rehearsal now
}

func (c *ChangeStateCopies) apply(tx *Tx) (string, error) {
	s := tx.StateCopies()
	if c.Off {
		s.Key, s.Copying, s.Trying, s.Rehearsed = nil, setting.Attempts{}, setting.Attempts{}, 0
		tx.detail = "no more copies"
	}
	if c.Key != nil {
		if c.Key.Recipient == "" || len(c.Key.Identity) == 0 || len(c.Key.Secret) == 0 {
			return "", invalidField("key", "is incomplete")
		}
		key := *c.Key
		key.Since = tx.At
		s.Key, s.Copying, s.Trying, s.Rehearsed = &key, setting.Attempts{}, setting.Attempts{}, 0
		tx.detail = "a new passphrase"
	}
	set(&s.Every, c.Every)
	set(&s.KeepLast, c.KeepLast)
	set(&s.KeepDaily, c.KeepDaily)
	set(&s.RehearseEvery, c.RehearseEvery)
	if err := s.Check(); err != nil {
		return "", err
	}
	if (c.Copy || c.Rehearse) && s.Key == nil {
		return "", Errorf(Conflict, "there are no copies of the state yet: set a passphrase first")
	}
	if c.Copy {
		s.Copying = setting.Attempts{Wanted: true}
	}
	if c.Rehearse {
		s.Trying = setting.Attempts{Wanted: true}
	}
	tx.keepStateCopies(&s)
	return StateCopiesSetting, nil
}

func (tx *Tx) keepStateCopies(s *StateCopies) {
	put(tx, tx.Settings, &Setting{Meta{ID: StateCopiesSetting}, encode(s)})
}

// RecordStateCopy records the result of making a copy of the state. With both a copy and an
// error, some storages do not have the copy.
type RecordStateCopy struct {
	Recipient string     `cbor:"recipient"` // of the key that was used
	Copy      *StateCopy `cbor:"copy,omitempty"`
	Error     string     `cbor:"error,omitempty"`
}

func (c *RecordStateCopy) apply(tx *Tx) (string, error) {
	s, err := tx.stateCopiesOf(c.Recipient)
	if err != nil {
		return "", err
	}
	if c.Copy != nil {
		s.Copy, s.Copying = *c.Copy, setting.Attempts{Error: check.Truncate(c.Error, maxMessage)}
		s.Copy.At = tx.At
	} else {
		s.Copying.Fail(tx.At, c.Error, time.Minute, 15*time.Minute)
	}
	tx.keepStateCopies(&s)
	return StateCopiesSetting, nil
}

// RecordRehearsal records the result of a rehearsal.
type RecordRehearsal struct {
	Recipient string         `cbor:"recipient"` // of the key that was used
	Rehearsal StateRehearsal `cbor:"rehearsal"`
}

func (c *RecordRehearsal) apply(tx *Tx) (string, error) {
	s, err := tx.stateCopiesOf(c.Recipient)
	if err != nil {
		return "", err
	}
	s.Rehearsal = c.Rehearsal
	s.Rehearsal.At, s.Rehearsal.Error = tx.At, check.Truncate(c.Rehearsal.Error, maxMessage)
	if c.Rehearsal.Error == "" {
		s.Rehearsed, s.Trying = tx.At, setting.Attempts{}
		tx.detail = "a manager can be recovered from copy " + c.Rehearsal.Copy
	} else {
		s.Trying.Fail(tx.At, c.Rehearsal.Error, 10*time.Minute, 12*time.Hour)
		tx.detail = "failed: " + s.Rehearsal.Error
	}
	tx.keepStateCopies(&s)
	return StateCopiesSetting, nil
}

// stateCopiesOf returns the current settings. It returns an error when the key that was
// used has been replaced.
func (tx *Tx) stateCopiesOf(recipient string) (StateCopies, error) {
	s := tx.StateCopies()
	if s.Key == nil || s.Key.Recipient != recipient {
		return s, Errorf(Conflict, "the passphrase for copies of the state has been changed since")
	}
	return s, nil
}

// SaveRecoveryKit records that a user got all secrets of the cluster, encrypted with a
// passphrase that they chose.
type SaveRecoveryKit struct {
	Index uint64 `cbor:"index"` // of the state in the kit
}

func (c *SaveRecoveryKit) apply(tx *Tx) (string, error) {
	tx.aboutCluster()
	tx.detail = "with the state of index " + strconv.FormatUint(c.Index, 10)
	return tx.object.ID, nil
}
