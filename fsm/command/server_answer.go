package command

import (
	"cmp"

	"bcm/fsm"
)

const answerKind = "server.answer"

// RecordAnswer records how a SEP sesam server has answered a request that may change something there. The
// manager sends it, since the user may have lost their rights in the meantime.
type RecordAnswer struct {
	Server  string   `cbor:"server"`           // id
	User    string   `cbor:"user,omitempty"`   // name; "" for pass-through
	Manager string   `cbor:"manager"`          // id
	Result  fsm.Code `cbor:"result,omitempty"` // "" if the server reported success
	Detail  string   `cbor:"detail"`
}

// Apply implements [fsm.Command].
func (c *RecordAnswer) Apply(tx *fsm.Tx) (string, error) {
	if cmp.Or(c.User, c.Manager) == "" {
		return "", fsm.InvalidField("manager", "must not be empty")
	}

	by := "node:" + c.Manager // so the rows of pass-through can't displace those of users
	if c.User != "" {
		by = "user:" + c.User
	}

	tx.SetObject(fsm.NodeSchema.Name, c.Server, tx.NodeName(c.Server))
	tx.RecordEntry(fsm.Entry{By: by, Kind: answerKind}, &fsm.Error{Code: c.Result, Message: c.Detail})

	return c.Server, nil
}
