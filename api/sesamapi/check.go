package sesamapi

import (
	"cmp"

	"bcm/internal/advice"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/dispatch"
	"bcm/fsm/sesamcheck"
	"bcm/fsm/sesamsync"
)

// ServerCheckInput starts a check of a SEP sesam server.
type ServerCheckInput struct {
	// Also create, change and delete objects named bcm-check-RANDOM; needs users:write
	Write bool `json:"write,omitempty"`
}

// CheckServer checks a server from this manager, on the route of the proxy.
func CheckServer(c *rest.Call, in *ServerCheckInput) (report sesamcheck.ServerCheck, err error) {
	s, err := findServer(c, c.PathParam("node"))
	if err != nil {
		return report, err
	}

	name := c.View.NodeName(s.ID)
	denied := cmp.Or(sesamsync.MayUseAPI(c.Access), c.Access.NeedClusterAccount(name))
	switch {
	case in.Write && denied != nil:
		return report, denied
	case s.Disabled:
		return report, fsm.Errorf(fsm.Conflict, "server %s is disabled and is not contacted; enable it first", name)
	case c.Servers == nil:
		return report, fsm.Errorf(fsm.Unavailable, "this manager can't connect to SEP sesam servers")
	}

	to, err := accessTo(c, s)
	if err == nil && in.Write {
		_, err = c.Apply(&command.CallServer{ID: s.ID, Method: "check", Path: "with test objects"})
	}
	if err != nil {
		return report, err
	}

	report = c.Servers.Check(c.Context(), to, possibleTwins(c, to), in.Write)
	if denied != nil || c.Filter().HasDenialsOn(s.ID) { // errors may name objects that the user can't see
		report.Anonymise()
	}

	return report, nil
}

// CheckNewServer returns an error if the login fails, or if the grid has the server under another address.
func CheckNewServer(c *rest.Call, to fsm.ServerAccess) error {
	others := possibleTwins(c, to)
	err := c.Servers.CheckLogin(c.Context(), to)
	if err != nil || len(others) == 0 {
		return err
	}

	if name := c.Servers.SameServer(c.Context(), to, others); name != "" {
		return fsm.TakenField("address", "the server at %s belongs to the grid already: it is %s; "+
			"to use this address, run: bcm server update %s --address %s", to.Address, name, advice.Quote(name),
			advice.Quote(to.Address))
	}

	return nil
}

// possibleTwins returns the working servers at other addresses that may present the same certificate.
func possibleTwins(c *rest.Call, to fsm.ServerAccess) (others []fsm.ServerAccess) {
	for s := range c.View.Servers.All() {
		other, err := accessTo(c, s)
		isUsable := err == nil && s.Error == "" && !s.Disabled
		mayMatch := other.Fingerprint == to.Fingerprint || other.TrustedCA.PEM != "" || to.TrustedCA.PEM != ""
		if isUsable && mayMatch && s.Address != to.Address {
			others = append(others, other)
		}
	}

	return others
}

func accessTo(c *rest.Call, s *fsm.SesamServer) (to fsm.ServerAccess, err error) {
	to = dispatch.ServerAccess(c.View, s)
	to.Password, err = c.Open(s.Password, "server/"+s.ID)
	return to, err
}
