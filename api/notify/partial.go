package notify

import (
	"errors"
	"net/textproto"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/command"
)

// maxListLength keeps a list of addresses well below the 4 KiB that the state stores of an error.
const maxListLength = 2000

// resultOf returns the record of an attempt after which the pending recipients still need the message.
func resultOf(id string, all, pending []string, err error) *command.RecordNotification {
	result := &command.RecordNotification{ID: id}
	if err == nil {
		return result
	}

	reason := strings.ToValidUTF8(err.Error(), "?") // it quotes the server
	result.Error = reason
	if len(pending) < len(all) {
		result.Error = describePartial(all, pending, reason)
		result.Partial = &fsm.PartialDelivery{
			Pending:   pending,
			Reason:    fsm.Truncate(reason, fsm.MaxMessage),
			Permanent: isPermanent(err),
		}
	}

	return result
}

// describePartial returns the error text for a message that has reached all recipients but the pending ones.
func describePartial(all, pending []string, reason string) string {
	reached := slices.DeleteFunc(slices.Clone(all), func(a string) bool { return slices.Contains(pending, a) })
	without := strings.Join(pending, ", ")
	with := strings.Join(reached, ", ")

	if len(without) > max(maxListLength, len(with)) {
		return "delivered only to " + with + ": " + reason
	}

	return "delivered to all except " + without + ": " + reason
}

// isPermanent reports whether a mail server has given an answer that waiting won't change.
func isPermanent(err error) bool {
	if refused, ok := errors.AsType[*recipientsError](err); ok {
		return slices.ContainsFunc(refused.reasons, isPermanent)
	}

	answer, ok := errors.AsType[*textproto.Error](err)

	return ok && answer.Code >= 500
}
