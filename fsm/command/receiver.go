package command

import (
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// PutReceiver creates a receiver, or replaces the settings of an existing one.
type PutReceiver struct {
	ID      string           `cbor:"id"`
	New     bool             `cbor:"new,omitempty"`
	IfIndex uint64           `cbor:"if_index,omitempty"`
	Name    string           `cbor:"name"`
	Enabled bool             `cbor:"enabled"`
	Type    fsm.ReceiverType `cbor:"type"`
	To      []string         `cbor:"to,omitempty"`
	Place   string           `cbor:"place,omitempty"`
	Sealed  []byte           `cbor:"sealed,omitempty"` // the URL; absent to keep it and Place, its redacted form
	Key     []byte           `cbor:"key,omitempty"`    // absent to keep the key
	Rule    fsm.ReceiverRule `cbor:"rule"`
}

// Apply implements [fsm.Command].
func (c *PutReceiver) Apply(tx *fsm.Tx) (string, error) {
	row := fsm.Receiver{ID: c.ID, Rule: fsm.ReceiverRule{Report: -1}}
	if c.New {
		if err := fsm.CheckNewID(tx.Receivers, "receiver", c.ID); err != nil {
			return "", err
		}
	} else {
		old, err := findReceiver(tx, c.ID, c.IfIndex)
		if err != nil {
			return "", err
		}
		row = *old
	}

	if c.Rule.Report != row.Rule.Report {
		row.ReportedAt = tx.At // if this time of the day has passed, the first report comes tomorrow
	}

	if c.Rule.Monthly && !row.Rule.Monthly {
		row.MonthlyAt = tx.At
	}

	row.Name = c.Name
	row.Enabled = c.Enabled
	row.Type = c.Type
	row.To = table.SortedSet(c.To)

	row.Rule = c.Rule
	if len(c.Sealed) > 0 {
		row.Sealed, row.RedactedURL = c.Sealed, c.Place
	}
	if len(c.Key) > 0 {
		row.Key = c.Key
	}
	if err := fsm.CheckNameFree(tx.Receivers, "receiver", c.ID, c.Name); err != nil {
		return "", err
	}
	if err := row.Check(); err != nil {
		return "", err
	}

	fsm.Put(tx, tx.Receivers, &row)
	return row.ID, nil
}

func findReceiver(tx *fsm.Tx, id string, ifIndex uint64) (*fsm.Receiver, error) {
	r, ok := tx.Receivers.Get(id)
	if !ok {
		return nil, fsm.MissingObject("receiver", id)
	}
	return r, fsm.CheckUnchanged(&r.Meta, ifIndex)
}

// RemoveReceiver removes a receiver and its notifications.
type RemoveReceiver struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

// Apply implements [fsm.Command].
func (c *RemoveReceiver) Apply(tx *fsm.Tx) (string, error) {
	if _, err := findReceiver(tx, c.ID, c.IfIndex); err != nil {
		return "", err
	}

	fsm.Drop(tx, tx.Receivers, c.ID)
	for _, n := range slices.Collect(tx.Notifications.By("receiver", c.ID)) {
		fsm.Drop(tx, tx.Notifications, n.ID)
	}

	for _, a := range slices.Collect(tx.KnownAlerts.All()) {
		if slices.Contains(a.QueuedFor, c.ID) {
			forgetReceiver(tx, a, c.ID)
		}
	}

	return c.ID, nil
}

// SetMailServer sets the mail server. One without an address removes it.
type SetMailServer struct {
	Server  fsm.MailServer `cbor:"server"`
	IfIndex uint64         `cbor:"if_index,omitempty" since:"16"`
}

// Apply refuses to remove the mail server while a receiver gets e-mails.
func (c *SetMailServer) Apply(tx *fsm.Tx) (string, error) {
	if old, ok := tx.Settings.Get(fsm.MailServerSetting); ok {
		if err := fsm.CheckUnchanged(&old.Meta, c.IfIndex); err != nil {
			return "", err
		}
	}

	if c.Server.Address == "" {
		for r := range tx.Receivers.All() {
			if r.Type == fsm.EmailReceiver {
				return "", fsm.Errorf(fsm.Conflict, "receiver %s gets e-mails: remove it first", r.Name)
			}
		}
	} else if !slices.Contains(fsm.MailSecurityModes(), c.Server.Security) {
		return "", fsm.NotOneOf("security", c.Server.Security, fsm.MailSecurityModes())
	}

	fsm.Put(tx, tx.Settings, &fsm.Setting{
		ID:    fsm.MailServerSetting,
		Value: table.MustEncode(c.Server),
	})

	return fsm.MailServerSetting, nil
}
