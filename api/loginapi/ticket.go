package loginapi

import (
	"encoding/base64"
	"strings"
	"time"

	"bcm/api/identity"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
	"bcm/pki"
)

// ticketLife is how long a person has for the next step of a login.
const ticketLife = 10 * time.Minute

// purpose is what a ticket is good for.
type purpose string

const (
	forFactor    purpose = "factor"    // the password was right
	forBrowser   purpose = "browser"   // a session of the console has confirmed a login of the command line
	forProvider  purpose = "provider"  // the browser is at a provider
	forEnrolment purpose = "enrolment" // a new factor has to be tried
)

// ticket is an unfinished login. It is sealed with the cluster key.
type ticket struct {
	Purpose purpose    `cbor:"purpose"`
	Index   uint64     `cbor:"index"` // of the state when it was made
	Expires table.Time `cbor:"expires"`
	User    string     `cbor:"user,omitempty"`    // id
	Session string     `cbor:"session,omitempty"` // id of the one that made it

	// Secret is the state of a passkey's ceremony, a new secret for TOTP, or the hash of a verifier.
	Secret []byte         `cbor:"secret,omitempty"`
	Factor fsm.FactorType `cbor:"factor,omitempty"`

	Offer *command.OfferPassword `cbor:"offer,omitempty"` // made once the second factor is right

	Provider string           `cbor:"provider,omitempty"` // id
	Attempt  identity.Attempt `cbor:"attempt,omitzero"`
	Next     string           `cbor:"next,omitempty"` // the page of the console to show afterwards
}

// seal returns the text of a ticket. The view of the call must be the latest one.
func (t ticket) seal(c *rest.Call) string {
	t.Index, t.Expires = c.View.Index, table.At(c.Now().Add(ticketLife))
	return base64.RawURLEncoding.EncodeToString(pki.Seal(c.Key, "ticket", table.MustEncode(t)))
}

// openTicket reads a ticket, and gives the call the latest view.
func openTicket(c *rest.Call, text string) (t ticket, err error) {
	sealed, err := base64.RawURLEncoding.DecodeString(strings.Join(strings.Fields(text), "")) // terminals break lines
	if err == nil {
		sealed, err = pki.Open(c.Key, "ticket", sealed)
	}

	switch {
	case err != nil || table.Decode(sealed, &t) != nil:
		return t, fsm.Errorf(fsm.Unauthorized, "this is no ticket of this cluster; was it copied whole?")
	case table.At(c.Now()) > t.Expires:
		return t, fsm.Errorf(fsm.Unauthorized, "the ticket has expired after %.0f minutes; begin again",
			ticketLife.Minutes())
	}

	return t, catchUp(c)
}

// catchUp gives the call the latest view.
func catchUp(c *rest.Call) error {
	v, err := c.LatestView(rest.CallTimeout)
	if err == nil {
		c.View = v
	}

	return err
}
