package hiding

import (
	"slices"
	"strings"

	"bcm/fsm"
)

// The rows in this file contain texts that were stored when something happened. A row that mentions
// a hidden object is hidden as a whole, because a search would find it by a redacted name, too.

func (f *Filter) seesApproval(a *fsm.Approval) bool {
	if a.Object.Noun == f.view.Nodes.Name() && !f.seesNode(a.Object.ID) {
		return false
	}

	isAboutGrid := len(f.guardsOf(a)) == 0
	if f.scope != nil && isAboutGrid && a.By != "user:"+f.user.Name {
		return false
	}

	return f.seesAll(a.Mentioned())
}

// seesAll reports whether the user may see all objects that a row mentions.
func (f *Filter) seesAll(objects []fsm.ObjectRef) bool {
	return !slices.ContainsFunc(objects, func(o fsm.ObjectRef) bool { return !f.SeesObject(o.Noun, o.ID) })
}

// seesNotification reports whether the user may see the subject of a notification, which quotes its
// first alert. The subject of a report has only numbers.
func (f *Filter) seesNotification(n *fsm.Notification) bool {
	if f.mentions(n.Error) { // a server may quote what it refuses
		return false
	}

	if len(n.Alerts) == 0 {
		return true
	}

	first := n.Alerts[0]
	_, _, object := fsm.SplitAlertID(first.ID)

	return f.SeesAlert(first.ID) && !f.mentions(first.Text) && !f.mentionsDenied(object, first.Text)
}

func (f *Filter) seesEvent(e *fsm.Event) bool {
	if !f.HidesAnything() && !f.HasDenials() {
		return true
	}

	isAboutAccounts := e.Object.Noun == "" || slices.Contains(openTables, e.Object.Noun)
	if f.scope != nil && isAboutAccounts && e.By != "user:"+f.user.Name { // they may belong to another customer
		return false
	}

	node, ok := strings.CutPrefix(e.By, "node:")
	if ok && !f.seesNode(node) {
		return false
	}
	if e.Object.ID != "" && !f.SeesObject(e.Object.Noun, e.Object.ID) {
		return false
	}
	if !f.seesAll(e.Mentioned()) || f.eventMentionsDenied(e) {
		return false
	}

	switch noun, _, _ := strings.Cut(e.Action, "."); {
	case noun == "server" || noun == "sync": // their texts come from SEP sesam servers
		return !f.mentions(e.Object.Name) && !f.mentions(e.Detail)
	case e.Result == "" || !f.HidesAnything():
		return true
	}

	return slices.Contains(publicCommands, e.Action) // other refusals may name anything
}
