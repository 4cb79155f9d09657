package fsm

import "fmt"

// LoginCheck is the answer of a SEP sesam server to a request without a login. A server may trust
// connections from its own host, and would then trust everybody whom the cluster forwards from there.
type LoginCheck struct {
	Address string `cbor:"address"`       // of the server at the time of the check
	Via     string `cbor:"via,omitempty"` // the node that made the connection, if the server names one
	Status  int    `cbor:"status"`        // of HTTP
}

// AppliesTo reports whether the check took the route that is now set for a server.
func (c LoginCheck) AppliesTo(s *SesamServer) bool { return c.Address == s.Address && c.Via == s.Via }

// Passed reports whether the server has demanded a login.
func (c LoginCheck) Passed() bool { return c.Status == 401 || c.Status == 403 }

// Served reports whether the server has carried out the request.
func (c LoginCheck) Served() bool { return c.Status/100 == 2 }

// Fault says why the check has failed, or returns "".
func (c LoginCheck) Fault() string {
	switch {
	case c.Passed():
		return ""
	case c.Served():
		return "the server demands no login on connections from the cluster (localFullAccess)"
	}

	return fmt.Sprintf("the server answers a request without a login with status %d instead of 401", c.Status)
}

// Refusal returns the error for the clients of a server, or nil if the check has passed.
func (c LoginCheck) Refusal(server string) error {
	if c.Passed() {
		return nil
	}

	code := Unavailable
	if c.Served() {
		code = Denied
	}

	return Errorf(code, "this way to server %s is closed, because %s; ask its administrator to correct that",
		server, c.Fault())
}
