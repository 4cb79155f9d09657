package fsm

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Before version 9, some facts were only stored in sentences, and older agents still report them so.
// This file turns such texts into the fields that newer rows have. Nothing else may search them, and
// the words in this file never change.

// ParseCause returns the cause of an error of which only the text is known.
func ParseCause(text string) Cause {
	has := func(words string) bool { return strings.Contains(text, words) }

	switch {
	case has("no repository in the namespace"):
		return CauseNoRepository
	case has("repository damaged"), has("wrong repository password"), has("not found: snapshot"),
		has("the storage has no data of this repository"):
		return CauseDamage
	case has("no room on the storage") && has("quota"):
		return CauseQuota
	case has("no room on the storage"):
		return CauseDiskFull
	case strings.HasPrefix(text, "it made no progress"):
		return CauseStall
	case text == "the agent was stopped":
		return CauseShutdown
	}

	return CauseOther
}

// parseFault returns the kind of the reason for a node's status.
func parseFault(reason string) NodeFault {
	switch {
	case strings.HasPrefix(reason, "no other node reaches it"):
		return FaultUnreachable
	case strings.HasPrefix(reason, "its clock is"):
		return FaultClock
	}

	return ""
}

// parseAgentJoin reports whether the detail of a node's join has the role of a client's agent.
func parseAgentJoin(detail string) bool { return strings.Contains(detail, "backup-client") }

// parseMentions returns the repository that the reason for an approval names. Its name stands for its id.
func parseMentions(reason string) []ObjectRef {
	if _, name, ok := strings.Cut(reason, "has data of repository "); ok {
		return []ObjectRef{{Noun: RepositorySchema.Name, ID: name}}
	}
	return nil
}

// parseEventMentions returns the objects that an audit row names, apart from its own.
func parseEventMentions(e *Event) []ObjectRef {
	refused := e.Result != ""

	switch {
	case refused && e.Action == "node.remove" && strings.Contains(e.Detail, "repository "):
		return AnyOf(RepositorySchema.Name)
	case refused && strings.HasPrefix(e.Action, "token.") && strings.HasPrefix(e.Object.Name, "agent of "):
		return AnyOf(ClientSchema.Name)
	case e.Action == "bucket.remove":
		return parseMentions(e.Detail)
	}

	return nil
}

// parseCleanup returns how the command after a backup has ended, from the detail of its audit row.
func parseCleanup(detail string) Status {
	if strings.HasSuffix(detail, "the command after the backup succeeded") {
		return Succeeded
	}
	return Failed
}

// permanentRefusal matches the answer of a mail server that waiting won't change.
var permanentRefusal = regexp.MustCompile(`: 5\d\d `)

// parsePartial returns the partial delivery to some recipients that an error describes, or nil.
func parsePartial(recipients []string, text string) *PartialDelivery {
	list, reason, _ := strings.Cut(text, ": ")
	list, namesPending := strings.CutPrefix(list, "delivered to all except ")
	list, namesReached := strings.CutPrefix(list, "delivered only to ")
	if !namesPending && !namesReached {
		return nil
	}

	named := strings.Split(list, ", ")
	isDone := func(address string) bool { return slices.Contains(named, address) != namesPending }

	return &PartialDelivery{
		Pending:   slices.DeleteFunc(slices.Clone(recipients), isDone),
		Reason:    reason,
		Permanent: permanentRefusal.MatchString(reason),
	}
}

// String lists the losses, as the object of a sentence. It is empty if there are none.
// Before format 15, a repair has only this text to recognise its losses.
func (l Losses) String() string {
	var parts []string
	if l.Blobs > 0 {
		parts = append(parts, Plural(l.Blobs, "lost blob"))
	}
	if len(l.Backups) > 0 {
		parts = append(parts, Plural(len(l.Backups), "damaged backup"))
	}
	for _, c := range l.Copies {
		parts = append(parts, fmt.Sprintf("the data of %s that only %s has", c.Volume.Name, c.t.NodeName(c.Storage)))
	}

	return strings.Join(parts, " and ")
}
