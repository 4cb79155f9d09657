package sesamcheck

// The statuses of a feature.
const (
	Works    = "works"
	Fails    = "fails"
	NotTried = "not-tried"
)

// ServerCheck says which features work with a SEP sesam server.
type ServerCheck struct {
	// Release of the server; empty if unknown
	Release string `json:"release"`

	Features []CheckedFeature `json:"features"`

	// Objects of the check that may still be on the server, in the order in which to delete them
	Leftovers []string `json:"leftovers,omitempty"`

	// Resources on the server's help page that the check does not know
	UnknownCalls []string `json:"unknown_calls,omitempty"`
}

// CheckedFeature is the result for one feature.
type CheckedFeature struct {
	Name string `json:"name"`

	// works, fails or not-tried
	Status string `json:"status"`

	// The evidence for the status
	Detail string `json:"detail"`

	// The effect of a failure
	Consequence string `json:"consequence,omitempty"`

	// The whole error. No other field has names of hosts or people
	Error string `json:"error,omitempty"`

	List *CheckedList `json:"list,omitempty"`
}

// CheckedList describes the response to the call for a list.
type CheckedList struct {
	// HTTP status; 0 if there was no response
	Status int `json:"status"`

	Bytes      int64 `json:"bytes"`
	Rows       int   `json:"rows"`
	Understood int   `json:"understood"`

	// JSON types by the name of the field
	Fields map[string][]string `json:"fields"`

	// Values of the fields with states, levels or permissions
	Values map[string][]string `json:"values"`
}

// Failed returns the features that fail.
func (c *ServerCheck) Failed() (failed []CheckedFeature) {
	for _, f := range c.Features {
		if f.Status == Fails {
			failed = append(failed, f)
		}
	}

	return failed
}

// Anonymise removes the texts that may name hosts or people.
func (c *ServerCheck) Anonymise() {
	for i := range c.Features {
		c.Features[i].Error = ""
	}
}
