package protection

// Summary counts clients by status.
type Summary map[Status]int

// Count returns the number of clients with each status.
func Count(all []Client) Summary {
	out := make(Summary)
	for _, s := range Statuses() {
		out[s] = 0
	}

	for i := range all {
		out[all[i].Status]++
	}

	return out
}

// CountNeedingNoAction returns the number of clients that are protected or new.
func (s Summary) CountNeedingNoAction() (n int) {
	for status, clients := range s {
		if status.NeedsNoAction() {
			n += clients
		}
	}

	return n
}

// Total returns the number of all clients.
func (s Summary) Total() (n int) {
	for _, clients := range s {
		n += clients
	}
	return n
}
