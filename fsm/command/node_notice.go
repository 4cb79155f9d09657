package command

import (
	"maps"

	"bcm/fsm"
)

// noticeTexts has the words of the audit trail, which the detail completes.
var noticeTexts = map[fsm.NoticeKind]string{
	fsm.NoticeSecondProcess:  "a second process is refused at ",
	fsm.NoticeEarlierCluster: "a node of another cluster calls from ",
	fsm.NoticeUnknownSecret:  "its configuration has the unknown secret ",
	fsm.NoticeShortTimeouts:  "the grid is too large for its timeout of ",
	fsm.NoticeNamesake:       "a new machine with its name was refused at ",
}

// SetNotice records or ends a notice about a node.
type SetNotice struct {
	ID     string         `cbor:"id"`
	Kind   fsm.NoticeKind `cbor:"kind"`
	Detail string         `cbor:"detail,omitempty"` // "" ends the notice
}

// Apply implements [fsm.Command].
func (c *SetNotice) Apply(tx *fsm.Tx) (string, error) {
	text, ok := noticeTexts[c.Kind]
	if !ok || len(c.Detail) > fsm.MaxLocationBytes {
		return "", fsm.InvalidField("kind", "%q is not a kind of notice, or its detail is too long", c.Kind)
	}

	old, ok := tx.Nodes.Get(c.ID)
	if !ok {
		return "", fsm.MissingObject("node", c.ID)
	}

	n := *old
	n.Notices = make(map[fsm.NoticeKind]fsm.Notice)
	maps.Copy(n.Notices, old.Notices)

	if c.Detail == "" {
		delete(n.Notices, c.Kind)
		tx.Detail = "ended: " + text + old.Notices[c.Kind].Detail
	} else {
		n.Notices[c.Kind] = fsm.Notice{Detail: c.Detail, Since: tx.At}
		tx.Detail = text + c.Detail
	}

	fsm.Put(tx, tx.Nodes, &n)
	return n.ID, nil
}
