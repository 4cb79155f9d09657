package alerting

import (
	"slices"

	"bcm/fsm/check"
	"bcm/fsm/errcode"
	"bcm/fsm/receiver"
	"bcm/fsm/table"
)

// Receiver gets notifications by e-mail, through a webhook or through a chat service.
type Receiver struct {
	table.Meta
	Name        string        `cbor:"name"`
	Enabled     bool          `cbor:"enabled"`
	Type        receiver.Type `cbor:"type"`
	To          []string      `cbor:"to,omitempty"`     // e-mail addresses
	RedactedURL string        `cbor:"place,omitempty"`  // the URL without its secrets
	Sealed      []byte        `cbor:"sealed,omitempty"` // the URL, sealed under "receiver/ID"
	Key         []byte        `cbor:"key,omitempty"`    // signs the messages to a webhook; sealed like the URL
	Rule        receiver.Rule `cbor:"rule"`

	ReportedAt table.Time `cbor:"reported_at,omitempty"` // when the last daily report was queued
}

// ReceiverSchema describes the table and its indexes.
var ReceiverSchema = table.Define(table.Schema[Receiver]{
	Name:  "receivers",
	Since: 4,
	Meta:  func(r *Receiver) *table.Meta { return &r.Meta },
	Label: func(r *Receiver) *string { return &r.Name },
	Texts: func(r *Receiver, emit func(string)) {
		emit(r.RedactedURL)
		for _, to := range r.To {
			emit(to)
		}
	},
})

// NewTable returns an empty table for these rows.
func (*Receiver) NewTable() table.Any { return table.New(ReceiverSchema) }

// Check returns an error for a receiver whose settings are invalid or don't fit its type.
func (r *Receiver) Check() error {
	if err := check.Name(r.Name); err != nil {
		return err
	}

	switch {
	case !slices.Contains(receiver.Types(), r.Type):
		return errcode.NotOneOf("type", r.Type, receiver.Types())
	case r.Type == receiver.Email && (len(r.To) == 0 || len(r.To) > 100):
		return errcode.InvalidField("to", "name 1 to 100 e-mail addresses")
	case r.Type != receiver.Email && len(r.To) > 0:
		return errcode.InvalidField("to", "only receivers of type email have addresses")
	case r.Type != receiver.Email && len(r.Sealed) == 0:
		return errcode.InvalidField("url", "is required for a receiver of type %s", r.Type)
	}

	return r.Rule.Check()
}

// MailServerSetting is the name of the setting that holds the mail server, and the context for
// which its password is sealed.
const MailServerSetting = "mail.server"
