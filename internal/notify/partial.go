package notify

import (
	"slices"
	"strings"
)

// An e-mail may reach only some of its addresses.
//
// The description is stored as the error of the notification. People read it there, and any
// later leader learns from it which addresses still need the message. Its wording is therefore
// a stored format.

const (
	allExcept = "delivered to all except "
	onlyTo    = "delivered only to "

	// maxListLength keeps a list of addresses well below the 4 KiB that the state stores of an
	// error.
	maxListLength = 2000
)

// describePartial returns the error text for an e-mail that has reached all addresses but the pending
// ones.
func describePartial(all, pending []string, reason string) string {
	reached := slices.DeleteFunc(slices.Clone(all), func(a string) bool { return slices.Contains(pending, a) })
	without := strings.Join(pending, ", ")
	with := strings.Join(reached, ", ")

	if len(without) > max(maxListLength, len(with)) {
		return onlyTo + with + ": " + reason
	}

	return allExcept + without + ": " + reason
}

// IsPartial reports whether an error text describes a partial delivery.
func IsPartial(text string) bool {
	return strings.HasPrefix(text, allExcept) || strings.HasPrefix(text, onlyTo)
}

// PendingAddresses parses the error text of a delivery. It returns the addresses that still need the e-mail,
// and why they did not get it.
func PendingAddresses(all []string, text string) (pending []string, reason string) {
	if !IsPartial(text) {
		return all, text
	}

	list, reason, _ := strings.Cut(text, ": ")
	list, namesPending := strings.CutPrefix(list, allExcept)
	named := strings.Split(strings.TrimPrefix(list, onlyTo), ", ")

	for _, address := range all {
		if slices.Contains(named, address) == namesPending {
			pending = append(pending, address)
		}
	}

	return pending, reason
}
