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

// Fine returns the number of clients for which nobody has to do anything.
func (s Summary) Fine() (n int) {
	for status, clients := range s {
		if status.Fine() {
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
