package hiding

import (
	"strings"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/machine"
)

// The rows in this file contain texts that were stored when something happened. A row that mentions
// a hidden object is hidden as a whole, because a search would find it by a redacted name, too.

// These phrases precede the names of objects in stored texts.
const (
	repositoryPhrase = "has data of repository " // in the reason of an approval
	enrolmentPrefix  = "agent of "               // in the name of a token
)

var removeNodeAction = machine.KindOf(&command.RemoveNode{})

func (f *Filter) seesApproval(a *fsm.Approval) bool {
	v := f.view
	if a.Object.Noun == v.Nodes.Name() && !f.seesNode(a.Object.ID) {
		return false
	}
	if _, repository, ok := strings.Cut(a.Reason, repositoryPhrase); ok {
		return f.SeesObject(v.Repositories.Name(), repository)
	}

	return true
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

	return f.SeesAlert(n.Alerts[0].ID) && !f.mentions(n.Alerts[0].Text)
}

func (f *Filter) seesEvent(e *fsm.Event) bool {
	if !f.HidesAnything() {
		return true
	}

	node, ok := strings.CutPrefix(e.By, "node:")
	if ok && !f.seesNode(node) {
		return false
	}
	if e.Object.ID != "" && !f.SeesObject(e.Object.Noun, e.Object.ID) {
		return false
	}

	switch noun, _, _ := strings.Cut(e.Action, "."); {
	case noun == "server" || noun == "sync":
		return !f.mentions(e.Object.Name) && !f.mentions(e.Detail)
	case e.Result == "":
		return true
	case e.Action == removeNodeAction && strings.Contains(e.Detail, "repository "):
		return false // the refusal lists data on the storage
	case noun == "token" && strings.HasPrefix(e.Object.Name, enrolmentPrefix):
		return false // a refused enrolment is hidden like other refused changes of clients
	}

	return f.Redact(e.Detail, "") == e.Detail
}
