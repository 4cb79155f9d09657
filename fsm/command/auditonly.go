package command

import (
	"fmt"
	"strings"

	"bcm/fsm"
	"bcm/fsm/sesamsync"
)

// Some actions change the managers' raft group, the whole state or a SEP sesam server, but
// no row. Their commands change nothing and only write an audit row.

// TransferLeadership records that the leadership was transferred.
type TransferLeadership struct {
	To string `cbor:"to,omitempty"` // id of the requested manager; "" when the cluster chose
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *TransferLeadership) AuditObject() (noun, ref string) { return fsm.NodeSchema.Name, c.To }

// Apply implements [fsm.Command].
func (c *TransferLeadership) Apply(tx *fsm.Tx) (string, error) {
	if c.To == "" {
		tx.SetClusterObject()
		tx.Detail = "the cluster chose the manager"
		return "", nil
	}

	setMemberObject(tx, c.To)
	return c.To, nil
}

// RemoveMember records that a manager was removed from the raft group.
type RemoveMember struct {
	ID string `cbor:"id"`
}

// AuditObject returns the object that the audit row names when the command is refused.
func (c *RemoveMember) AuditObject() (noun, ref string) { return fsm.NodeSchema.Name, c.ID }

// Apply implements [fsm.Command].
func (c *RemoveMember) Apply(tx *fsm.Tx) (string, error) {
	if c.ID == "" {
		return "", fsm.InvalidField("id", "must not be empty")
	}
	setMemberObject(tx, c.ID)
	return c.ID, nil
}

// RestoreSnapshot records that the whole state was replaced by a saved one. The user who
// asked for it may not exist in that state. The audit row therefore names them in its
// detail, not as its author.
type RestoreSnapshot struct {
	User string `cbor:"user"` // name
}

// Apply implements [fsm.Command].
func (c *RestoreSnapshot) Apply(tx *fsm.Tx) (string, error) {
	tx.SetClusterObject()
	tx.Detail = "asked for by user " + c.User
	return tx.Object.ID, nil
}

// CallServer records that a user sends a SEP sesam server a request that may change
// something there, under the cluster's account. It is recorded first; when that fails, the
// request is not sent.
type CallServer struct {
	ID     string `cbor:"id"`
	Method string `cbor:"method"`
	Path   string `cbor:"path"` // without the query
}

// Apply implements [fsm.Command].
func (c *CallServer) Apply(tx *fsm.Tx) (string, error) {
	node, s, err := findServer(tx, c.ID)
	if err != nil {
		return "", err
	}

	tx.Detail = c.Method + " " + c.Path
	if by := tx.AuthorUser(); by != nil {
		a, err := sesamsync.AccountOf(tx.Tables, s, tx.Access(by))
		if err != nil {
			return "", err
		}
		if a.Group != "" {
			tx.Detail += " as " + a.Account
		}
	}

	return node.ID, nil
}

func setMemberObject(tx *fsm.Tx, id string) {
	name := ""
	if n, ok := tx.Nodes.Get(id); ok {
		name = n.Name
	}
	tx.SetObject("nodes", id, name)
}

// RefuseLogins records the refused logins of one minute in a single entry, so that nobody
// can fill the log by trying passwords.
type RefuseLogins struct {
	Tries   []fsm.RefusedLogins `cbor:"tries"`
	Omitted int                 `cbor:"more,omitempty"` // refused logins that are not in Tries
}

// MaxRefusedTries bounds the rows of one entry.
const MaxRefusedTries = 100

// Apply implements [fsm.Command].
func (c *RefuseLogins) Apply(tx *fsm.Tx) (string, error) {
	if len(c.Tries) == 0 || len(c.Tries) > MaxRefusedTries {
		return "", fsm.InvalidField("tries", "must have 1 to %d rows", MaxRefusedTries)
	}

	var details []string
	onlyUser := c.Tries[0].User
	for _, t := range c.Tries {
		name := "unknown names"
		if u, ok := tx.Users.Get(t.User); ok {
			name = u.Name
		}
		if t.User != onlyUser {
			onlyUser = ""
		}

		details = append(details, fmt.Sprintf("%s from %s: %d wrong, %d put off",
			name, t.From, t.WrongPasswords, t.RateLimited))
	}

	if c.Omitted > 0 {
		details = append(details, fmt.Sprintf("%d others", c.Omitted))
	}
	if u, ok := tx.Users.Get(onlyUser); ok {
		tx.SetObject(tx.Users.Name(), u.ID, u.Name)
	}

	tx.Detail = strings.Join(details, "; ")
	return "", nil
}

// RecordRequest records a request that has changed nothing, in the name of its user: a read of something
// confidential, or a refusal. The system writes it, because the user may have no right at all.
type RecordRequest struct {
	User    string        `cbor:"user"` // name
	Caller  fsm.Caller    `cbor:"caller,omitzero"`
	Request string        `cbor:"request,omitempty"`
	Action  string        `cbor:"action"`
	Object  fsm.ObjectRef `cbor:"object,omitzero"` // by its id or its name
	Detail  string        `cbor:"detail,omitempty"`
}

// Apply implements [fsm.Command].
func (c *RecordRequest) Apply(tx *fsm.Tx) (string, error) {
	if t := tx.TableNamed(c.Object.Noun); t != nil {
		if o, ok := fsm.ObjectIn(t, c.Object.ID); ok {
			tx.Object = o
		}
	}
	if b, ok := tx.Backups.Get(tx.Object.ID); ok {
		tx.Object.Name = fsm.NameOf(tx.Tombstones, tx.Clients, b.Client)
	}
	if tx.Object.ID == "" && fsm.ReadsBackups(c.Action) { // a search may name anything
		tx.Mentions = fsm.AnyOf(tx.Clients.Name())
	}

	var refusal *fsm.Error
	if tx.Detail = c.Detail; c.Action == fsm.RefusalAction {
		refusal = &fsm.Error{Code: fsm.Denied, Message: c.Detail}
	}

	tx.RecordEntry(fsm.Entry{
		Kind:   c.Action,
		By:     "user:" + c.User,
		ID:     c.Request,
		Caller: c.Caller,
	}, refusal)
	return "", nil
}
