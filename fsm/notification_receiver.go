package fsm

import (
	"slices"

	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/receiver"
	"bcm/fsm/table"
)

// Receiver gets notifications by e-mail, through a webhook or through a chat service.
type Receiver struct {
	Meta
	Name    string        `cbor:"name"`
	Enabled bool          `cbor:"enabled"`
	Type    receiver.Type `cbor:"type"`
	To      []string      `cbor:"to,omitempty"`     // e-mail addresses
	Place   string        `cbor:"place,omitempty"`  // the URL without its secrets
	Sealed  []byte        `cbor:"sealed,omitempty"` // the URL, sealed under "receiver/ID"
	Key     []byte        `cbor:"key,omitempty"`    // signs the messages to a webhook; sealed like the URL
	Rule    receiver.Rule `cbor:"rule"`

	ReportedAt Time `cbor:"reported_at,omitempty"` // when the last daily report was queued
}

var receivers = table.Define(table.Schema[Receiver]{
	Name:  "receivers",
	Since: 4,
	Meta:  func(r *Receiver) *Meta { return &r.Meta },
	Label: func(r *Receiver) *string { return &r.Name },
	Texts: func(r *Receiver, emit func(string)) {
		emit(r.Place)
		for _, to := range r.To {
			emit(to)
		}
	},
})

func (*Receiver) define() (schema table.AnySchema, commands []kind) {
	return receivers, []kind{
		command[PutReceiver]("receiver.put", 4, ClusterWrite, ""),
		command[RemoveReceiver]("receiver.remove", 4, ClusterWrite, ""),
		command[SetMailServer]("mail.set", 4, ClusterWrite, ""),
	}
}

func (r *Receiver) check() error {
	if err := check.Name(r.Name); err != nil {
		return err
	}
	switch {
	case !slices.Contains(receiver.Types(), r.Type):
		return errcode.NotOneOf("type", r.Type, receiver.Types())
	case r.Type == receiver.Email && (len(r.To) == 0 || len(r.To) > 100):
		return invalidField("to", "name 1 to 100 e-mail addresses")
	case r.Type != receiver.Email && len(r.To) > 0:
		return invalidField("to", "only receivers of type email have addresses")
	case r.Type != receiver.Email && len(r.Sealed) == 0:
		return invalidField("url", "is required for a receiver of type %s", r.Type)
	}
	return r.Rule.Check()
}

// PutReceiver creates a receiver, or replaces the settings of an existing one.
type PutReceiver struct {
	ID      string        `cbor:"id"`
	New     bool          `cbor:"new,omitempty"`
	IfIndex uint64        `cbor:"if_index,omitempty"`
	Name    string        `cbor:"name"`
	Enabled bool          `cbor:"enabled"`
	Type    receiver.Type `cbor:"type"`
	To      []string      `cbor:"to,omitempty"`
	Place   string        `cbor:"place,omitempty"`
	Sealed  []byte        `cbor:"sealed,omitempty"` // absent to keep URL and place
	Key     []byte        `cbor:"key,omitempty"`    // absent to keep the key
	Rule    receiver.Rule `cbor:"rule"`
}

func (c *PutReceiver) apply(tx *Tx) (string, error) {
	row := Receiver{Meta: Meta{ID: c.ID}, Rule: receiver.Rule{Report: -1}}
	if c.New {
		if err := checkNewID(tx.Receivers, "receiver", c.ID); err != nil {
			return "", err
		}
	} else {
		old, err := tx.receiver(c.ID, c.IfIndex)
		if err != nil {
			return "", err
		}
		row = *old
	}
	if c.Rule.Report != row.Rule.Report {
		row.ReportedAt = tx.At // if this time of the day has passed, the first report comes tomorrow
	}
	row.Name, row.Enabled, row.Type, row.To, row.Rule = c.Name, c.Enabled, c.Type, sorted(c.To), c.Rule
	if len(c.Sealed) > 0 {
		row.Sealed, row.Place = c.Sealed, c.Place
	}
	if len(c.Key) > 0 {
		row.Key = c.Key
	}
	if err := checkNameFree(tx.Receivers, "receiver", c.ID, c.Name); err != nil {
		return "", err
	}
	if err := row.check(); err != nil {
		return "", err
	}
	put(tx, tx.Receivers, &row)
	return row.ID, nil
}

func (tx *Tx) receiver(id string, ifIndex uint64) (*Receiver, error) {
	r, ok := tx.Receivers.Get(id)
	if !ok {
		return nil, notFound("receiver", id)
	}
	return r, checkUnchanged(&r.Meta, ifIndex)
}

// RemoveReceiver removes a receiver and its notifications.
type RemoveReceiver struct {
	ID      string `cbor:"id"`
	IfIndex uint64 `cbor:"if_index,omitempty"`
}

func (c *RemoveReceiver) apply(tx *Tx) (string, error) {
	if _, err := tx.receiver(c.ID, c.IfIndex); err != nil {
		return "", err
	}
	drop(tx, tx.Receivers, c.ID)
	for _, n := range slices.Collect(tx.Notifications.By("receiver", c.ID)) {
		drop(tx, tx.Notifications, n.ID)
	}
	for _, a := range slices.Collect(tx.KnownAlerts.All()) {
		if slices.Contains(a.Told, c.ID) {
			tx.forgetReceiver(a, c.ID)
		}
	}
	return c.ID, nil
}

// MailServerSetting is the name of the setting that holds the mail server, and the place for which
// its password is sealed.
const MailServerSetting = "mail.server"

// MailServer returns the mail server, and false if none is set.
func (t *tables) MailServer() (m receiver.MailServer, ok bool) {
	t.readSetting(MailServerSetting, &m)
	return m, m.Address != ""
}

// SetMailServer sets the mail server. One without an address removes it.
type SetMailServer struct {
	Server receiver.MailServer `cbor:"server"`
}

func (c *SetMailServer) apply(tx *Tx) (string, error) {
	if c.Server.Address == "" {
		for r := range tx.Receivers.All() {
			if r.Type == receiver.Email {
				return "", Errorf(Conflict, "receiver %s gets e-mails: remove it first", r.Name)
			}
		}
	} else if !slices.Contains(receiver.Securities(), c.Server.Security) {
		return "", errcode.NotOneOf("security", c.Server.Security, receiver.Securities())
	}
	put(tx, tx.Settings, &Setting{Meta{ID: MailServerSetting}, encode(c.Server)})
	return MailServerSetting, nil
}
