package command_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/fsmtest"
)

func TestEntrances(t *testing.T) {
	env := fsmtest.WithTwoServers(t)
	want := []fsm.Entrance{{Listen: 18401}, {Listen: 11000, To: 11000}, {Listen: 443, To: 11443}}
	env.MustApply("user:adm", &command.UpdateServer{ID: "v2", SNI: new("sesam-2.example.org"), Entrances: &want})
	s, _ := env.View().Servers.Get("v2")
	if !slices.Equal(s.Entrances, want) || s.SNI != "sesam-2.example.org" {
		t.Errorf("got %+v, want Entrances %+v and SNI sesam-2.example.org", s, want)
	}

	long := strings.Repeat("a", 64)
	for name, c := range map[string]struct {
		cmd  command.UpdateServer
		code fsm.Code
		says string
	}{
		"no port": {
			cmd:  command.UpdateServer{Entrances: &[]fsm.Entrance{{}}},
			code: fsm.Invalid,
			says: "0 is not a port",
		},
		"a negative port": {
			cmd:  command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: -1}}},
			code: fsm.Invalid,
			says: "-1 is not a port",
		},
		"too large a port": {
			cmd:  command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 65536}}},
			code: fsm.Invalid,
			says: "between 1 and 65535",
		},
		"to SSH": {
			cmd:  command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 2222, To: 22}}},
			code: fsm.Invalid,
			says: "port 22",
		},
		"to a manager": {
			cmd:  command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 2222, To: 7444}}},
			code: fsm.Invalid,
			says: "port 7444",
		},
		"twice": {
			cmd:  command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 8000}, {Listen: 8000, To: 11000}}},
			code: fsm.Invalid,
			says: "twice",
		},
		"too many": {
			cmd:  command.UpdateServer{Entrances: new(make([]fsm.Entrance, command.MaxEntrances+1))},
			code: fsm.Invalid,
			says: "at most",
		},
		"another server's": {
			cmd:  command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 18401}}},
			code: fsm.Conflict,
			says: "server sesam-2",
		},
		"the API's": {
			cmd:  command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 7443}}},
			code: fsm.Conflict,
			says: "manager manager-1",
		},
		"that of names": {
			cmd:  command.UpdateServer{Entrances: &[]fsm.Entrance{{Listen: 7447}}},
			code: fsm.Conflict,
			says: "manager manager-1",
		},
		"a taken name": {
			cmd:  command.UpdateServer{SNI: new("sesam-2.example.org")},
			code: fsm.Conflict,
			says: "server sesam-2",
		},
		"an address": {
			cmd:  command.UpdateServer{SNI: new("192.0.2.1")},
			code: fsm.Invalid,
			says: "not a host name",
		},
		"an IPv6 address": {
			cmd:  command.UpdateServer{SNI: new("::1")},
			code: fsm.Invalid,
			says: "not a host name",
		},
		"capitals": {cmd: command.UpdateServer{SNI: new("Sesam-1")}, code: fsm.Invalid, says: "lower case"},
		"a port in the name": {
			cmd:  command.UpdateServer{SNI: new("sesam-1:443")},
			code: fsm.Invalid,
			says: "not a host name",
		},
		"a wildcard": {
			cmd:  command.UpdateServer{SNI: new("*.example.org")},
			code: fsm.Invalid,
			says: "not a host name",
		},
		"a label that is long": {cmd: command.UpdateServer{SNI: &long}, code: fsm.Invalid, says: "not a host name"},
		"a dot at the end": {
			cmd:  command.UpdateServer{SNI: new("sesam-1.")},
			code: fsm.Invalid,
			says: "not a host name",
		},
	} {
		c.cmd.ID = "v1"
		before := env.View().Servers.LastIndex()
		_, err := env.Try("user:adm", &c.cmd)
		refused, _ := errors.AsType[*fsm.Error](err)
		if fsm.CodeOf(err) != c.code || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: got %v, want code %q with %q", name, err, c.code, c.says)
		} else if len(refused.Fields) != 1 || !strings.Contains(refused.Fields[0].Message, c.says) {
			t.Errorf("%s: got field errors %+v, want one with %q", name, refused.Fields, c.says)
		}

		if env.View().Servers.LastIndex() != before {
			t.Errorf("%s: something has changed", name)
		}
	}

	for _, to := range []fsm.Entrance{{Listen: 11000, To: 11000}, {Listen: 11401}} {
		env.MustApply("node:m1", &command.ReportNode{ID: "m1", Addresses: fsm.Addresses{API: "sesam-1:7443"}})
		env.MustApply("user:adm", &command.UpdateServer{ID: "v2", Entrances: &[]fsm.Entrance{}})
		_, err := env.Try("user:adm", &command.UpdateServer{ID: "v1", Entrances: &[]fsm.Entrance{to}})
		if fsm.CodeOf(err) != fsm.Invalid || !strings.Contains(err.Error(), "back to itself") {
			t.Errorf("a loop: got %v, want the code %q and %q in the error", err, fsm.Invalid, "back to itself")
		}

		env.MustApply("node:m1", &command.ReportNode{ID: "m1", Addresses: fsm.Addresses{API: "m1:7443"}})
		env.MustApply(
			"user:adm",
			&command.UpdateServer{ID: "v1", Entrances: &[]fsm.Entrance{to}},
			&command.UpdateServer{ID: "v1", Entrances: &[]fsm.Entrance{}},
			&command.UpdateServer{ID: "v2", Entrances: &want},
		)
	}

	env.MustApply("node:m1", &command.ReportNode{ID: "m1", Addresses: fsm.Addresses{API: "m1:18401"}})

	// other settings can be changed although a manager uses the port by now
	env.MustApply("user:adm", &command.UpdateServer{ID: "v2", Policy: new(fsm.AdoptDrift)})
	env.MustApply("user:adm", &command.UpdateServer{ID: "v2", SNI: new(""), Entrances: &[]fsm.Entrance{}})
	env.MustApply("user:adm", &command.UpdateServer{
		ID:        "v1",
		SNI:       new("sesam-2.example.org"),
		Entrances: &[]fsm.Entrance{{Listen: 443}},
	})
}

func TestClosedEntrances(t *testing.T) {
	env := fsmtest.WithTwoServers(t)
	closed := func() map[int]string {
		n, _ := env.View().Nodes.Get("m1")
		return n.FailedEntrances
	}

	env.MustApply("node:m1", &command.ReportEntrances{
		ID:     "m1",
		Closed: map[int]string{443: strings.Repeat("x", fsm.MaxMessage+1)},
	})

	if why := closed()[443]; len(why) != fsm.MaxMessage {
		t.Errorf("%d bytes are kept", len(why))
	}
	if _, err := env.Try("node:b1", &command.ReportEntrances{ID: "m1"}); fsm.CodeOf(err) != fsm.Denied {
		t.Errorf("another node: got %v, want the code %q", err, fsm.Denied)
	}

	env.MustApply("node:m1", &command.ReportNode{ID: "m1", Version: "2"})
	if len(closed()) != 1 {
		t.Error("another report removed the closed entrance")
	}

	env.MustApply("node:m1", &command.ReportEntrances{ID: "m1"})
	if len(closed()) != 0 {
		t.Error("an entrance that was opened still counts as closed")
	}
}
