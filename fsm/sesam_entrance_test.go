package fsm

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// useEntrances uses every command about entrances.
func (l *lab) useEntrances() {
	l.t.Helper()
	l.do("user:root", &UpdateServer{ID: "v1", PassThrough: ptr(true), SNI: ptr("sesam-1.example.org"), Entrances: &[]Entrance{{Listen: 18401}, {Listen: 11000, To: 11000}}})
	l.do("node:m1", &ReportEntrances{ID: "m1", Closed: map[int]string{11000: "address already in use"}})
	l.do("user:root", &AssignServer{Client: "c1", Server: "sesam-1"})
}

// twoServerLab returns a lab with a second server. Both servers accept connections of their
// own clients.
func twoServerLab(t testing.TB) *lab {
	l := serverLab(t)
	l.do("user:adm", &AddServer{ID: "v2", Name: "sesam-2", Address: "https://sesam-2:11401", Account: "bcm", Password: []byte("sealed"), Fingerprint: finger, PassThrough: true},
		&UpdateServer{ID: "v1", PassThrough: ptr(true)})
	l.do("plan:sync", &CarryServer{ID: "v2", To: "m1"})
	l.do("node:m1", &ReportNode{ID: "m1", Addresses: Addresses{API: "m1:7443", Sesam: "m1:7447"}})
	return l
}

func TestEntrances(t *testing.T) {
	l := twoServerLab(t)
	want := []Entrance{{Listen: 18401}, {Listen: 11000, To: 11000}, {Listen: 443, To: 11443}}
	l.do("user:adm", &UpdateServer{ID: "v2", SNI: ptr("sesam-2.example.org"), Entrances: &want})
	if s, _ := l.view().Servers.Get("v2"); !slices.Equal(s.Entrances, want) || s.SNI != "sesam-2.example.org" {
		t.Errorf("%+v", s)
	}
	long := strings.Repeat("a", 64)
	for name, c := range map[string]struct {
		cmd  UpdateServer
		code Code
		says string
	}{
		"no port":              {UpdateServer{Entrances: &[]Entrance{{}}}, Invalid, "0 is not a port"},
		"a negative port":      {UpdateServer{Entrances: &[]Entrance{{Listen: -1}}}, Invalid, "-1 is not a port"},
		"too large a port":     {UpdateServer{Entrances: &[]Entrance{{Listen: 65536}}}, Invalid, "between 1 and 65535"},
		"to SSH":               {UpdateServer{Entrances: &[]Entrance{{Listen: 2222, To: 22}}}, Invalid, "port 22"},
		"to a manager":         {UpdateServer{Entrances: &[]Entrance{{Listen: 2222, To: 7444}}}, Invalid, "port 7444"},
		"twice":                {UpdateServer{Entrances: &[]Entrance{{Listen: 8000}, {Listen: 8000, To: 11000}}}, Invalid, "twice"},
		"too many":             {UpdateServer{Entrances: ptr(make([]Entrance, maxEntrances+1))}, Invalid, "at most"},
		"another server's":     {UpdateServer{Entrances: &[]Entrance{{Listen: 18401}}}, Conflict, "server sesam-2"},
		"the API's":            {UpdateServer{Entrances: &[]Entrance{{Listen: 7443}}}, Conflict, "manager manager-1"},
		"that of names":        {UpdateServer{Entrances: &[]Entrance{{Listen: 7447}}}, Conflict, "manager manager-1"},
		"a taken name":         {UpdateServer{SNI: ptr("sesam-2.example.org")}, Conflict, "server sesam-2"},
		"an address":           {UpdateServer{SNI: ptr("192.0.2.1")}, Invalid, "not a host name"},
		"an IPv6 address":      {UpdateServer{SNI: ptr("::1")}, Invalid, "not a host name"},
		"capitals":             {UpdateServer{SNI: ptr("Sesam-1")}, Invalid, "lower case"},
		"a port in the name":   {UpdateServer{SNI: ptr("sesam-1:443")}, Invalid, "not a host name"},
		"a wildcard":           {UpdateServer{SNI: ptr("*.example.org")}, Invalid, "not a host name"},
		"a label that is long": {UpdateServer{SNI: &long}, Invalid, "not a host name"},
		"a dot at the end":     {UpdateServer{SNI: ptr("sesam-1.")}, Invalid, "not a host name"},
	} {
		c.cmd.ID = "v1"
		before := l.view().Servers.LastIndex()
		if _, err := l.try("user:adm", &c.cmd); CodeOf(err) != c.code || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: %v", name, err)
		} else if refused, _ := errors.AsType[*Error](err); len(refused.Fields) != 1 || !strings.Contains(refused.Fields[0].Message, c.says) {
			t.Errorf("%s: the error of the field is %+v", name, refused.Fields)
		}
		if l.view().Servers.LastIndex() != before {
			t.Errorf("%s: something has changed", name)
		}
	}
	for _, to := range []Entrance{{Listen: 11000, To: 11000}, {Listen: 11401}} {
		l.do("node:m1", &ReportNode{ID: "m1", Addresses: Addresses{API: "sesam-1:7443"}})
		l.do("user:adm", &UpdateServer{ID: "v2", Entrances: &[]Entrance{}})
		if _, err := l.try("user:adm", &UpdateServer{ID: "v1", Entrances: &[]Entrance{to}}); CodeOf(err) != Invalid || !strings.Contains(err.Error(), "back to itself") {
			t.Errorf("a loop: %v", err)
		}
		l.do("node:m1", &ReportNode{ID: "m1", Addresses: Addresses{API: "m1:7443"}})
		l.do("user:adm", &UpdateServer{ID: "v1", Entrances: &[]Entrance{to}}, &UpdateServer{ID: "v1", Entrances: &[]Entrance{}}, &UpdateServer{ID: "v2", Entrances: &want})
	}
	l.do("node:m1", &ReportNode{ID: "m1", Addresses: Addresses{API: "m1:18401"}})
	l.do("user:adm", &UpdateServer{ID: "v2", Policy: ptr(Adopt)}) // other settings can be changed although a manager uses the port by now
	l.do("user:adm", &UpdateServer{ID: "v2", SNI: ptr(""), Entrances: &[]Entrance{}})
	l.do("user:adm", &UpdateServer{ID: "v1", SNI: ptr("sesam-2.example.org"), Entrances: &[]Entrance{{Listen: 443}}})
}

func TestClosedEntrances(t *testing.T) {
	l := twoServerLab(t)
	closed := func() map[int]string {
		n, _ := l.view().Nodes.Get("m1")
		return n.Closed
	}
	l.do("node:m1", &ReportEntrances{ID: "m1", Closed: map[int]string{443: strings.Repeat("x", maxMessage+1)}})
	if why := closed()[443]; len(why) != maxMessage {
		t.Errorf("%d bytes are kept", len(why))
	}
	if _, err := l.try("node:b1", &ReportEntrances{ID: "m1"}); CodeOf(err) != Denied {
		t.Errorf("another node: %v", err)
	}
	l.do("node:m1", &ReportNode{ID: "m1", Version: "2"})
	if len(closed()) != 1 {
		t.Error("another report removed the closed entrance")
	}
	l.do("node:m1", &ReportEntrances{ID: "m1"})
	if len(closed()) != 0 {
		t.Error("an entrance that was opened still counts as closed")
	}
}
