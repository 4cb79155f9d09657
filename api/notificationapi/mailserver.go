package notificationapi

import (
	"net/mail"
	"strings"

	"bcm/api/notify"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
)

// MailServer is the SMTP server that sends the e-mails of the cluster.
type MailServer struct {
	// host:port; empty if no mail server is set
	Address string `json:"address" example:"mail.example.org:587"`

	// starttls, tls or none; default tls for port 465, otherwise starttls
	Security string `json:"security,omitempty"`

	User string `json:"user,omitempty"`

	// Sender of the e-mails, with or without a name
	From string `json:"from" example:"bcm@example.org"`

	// PEM certificate of the authority that signed the server's certificate; empty for the
	// authorities of the system
	CA string `json:"ca,omitempty"`

	// Index of the last change, for If-Match
	Index uint64 `json:"index,omitempty" readOnly:"true"`

	// Problems that the test has found, after a change
	Warnings []string `json:"warnings,omitempty" readOnly:"true"`
}

// MailServerInput sets the mail server.
type MailServerInput struct {
	MailServer

	// Absent to keep the current password
	Password *string `json:"password,omitempty"`
}

// MailServerArea defines the mail server.
func MailServerArea() rest.Area {
	untested := rest.Param{
		Name:    "untested",
		Kind:    "boolean",
		Summary: "Save the mail server without connecting to it first",
	}

	return rest.Area{
		rest.Get("/v1/mail-server", fsm.ClusterRead, "getMailServer", "Get the mail server",
			rest.Handle(getMailServer)),
		rest.Put("/v1/mail-server", fsm.ClusterWrite, "setMailServer",
			"Set the mail server, after connecting to it", rest.HandleJSON(setMailServer)).
			With(untested),
		rest.Delete("/v1/mail-server", fsm.ClusterWrite, "removeMailServer",
			"Remove the mail server", rest.NoContent(removeMailServer)),
	}
}

func getMailServer(c *rest.Call) (MailServer, error) {
	s, _ := c.View.MailServer()
	row, _ := c.View.Settings.Get(fsm.MailServerSetting)

	return MailServer{
		Index:    fsm.ValueOf(row).Index,
		Address:  s.Address,
		Security: string(s.Security),
		User:     s.User,
		From:     s.From,
		CA:       string(s.CA),
	}, nil
}

func setMailServer(c *rest.Call, in *MailServerInput) (MailServer, error) {
	if in.Address == "" {
		return MailServer{}, rest.Invalid("address", "is required, such as mail.example.org:587")
	}

	index, err := c.IfMatch()
	if err != nil {
		return MailServer{}, err
	}

	from, err := parseSender(in.From)
	if err != nil {
		return MailServer{}, err
	}

	in.From = from
	if in.Security == "" {
		in.Security = string(notify.DefaultSecurity(in.Address))
	}

	server, err := notify.MailServerOf(c.View, c.Open)
	if err != nil {
		return MailServer{}, err
	}

	if server.Address != in.Address && server.Password != "" && in.Password == nil {
		if in.User != "" {
			return MailServer{}, fsm.SecretNeeded("password", in.Address)
		}
		server.Password = ""
	}

	server.MailServer = fsm.MailServer{
		Address:  in.Address,
		Security: fsm.MailSecurity(in.Security),
		User:     in.User,
		From:     in.From,
		CA:       []byte(in.CA),
	}

	setIfPresent(&server.Password, in.Password)
	untested, err := c.BoolParam("untested")
	if err != nil {
		return MailServer{}, err
	}

	var warnings []string
	if !untested {
		if warnings, err = newProber(c).MailServer(c.Context(), server); err != nil {
			return MailServer{}, rest.Invalid("address", "%v", err)
		}
	}

	server.Sealed = c.Seal(fsm.MailServerSetting, server.Password)
	cmd := &command.SetMailServer{Server: server.MailServer, IfIndex: index}
	if _, err := c.Apply(cmd); err != nil {
		return MailServer{}, err
	}

	out, err := getMailServer(c)
	out.Warnings = warnings

	return out, err
}

// parseSender checks the sender of e-mails, and returns it as it is stored.
func parseSender(text string) (string, error) {
	sender, err := mail.ParseAddress(text)
	if err == nil {
		_, err = notify.Target{To: []string{sender.Address}}.RedactedURL()
	}

	switch {
	case err != nil:
		const forms = "bcm@example.org or Backups <bcm@example.org>"

		return "", rest.Invalid("from", "%q is not an e-mail address, such as %s", text, forms)
	case sender.Name == "":
		return sender.Address, nil
	}

	return strings.TrimSpace(text), nil
}

func removeMailServer(c *rest.Call) error {
	_, err := c.Apply(&command.SetMailServer{})
	return err
}
