package service

import (
	"errors"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/config"
	"bcm/internal/test/testenv"
)

const anyAddress = "127.0.0.1:0"

func check(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

func mustOpen(t *testing.T, dir string, listen config.Addresses) *Ports {
	t.Helper()

	p, err := OpenPorts(t.Context(), dir, listen, config.Addresses{}, "")
	check(t, err)
	t.Cleanup(p.Close)

	return p
}

func TestChosenPortsStayOpen(t *testing.T) {
	p := mustOpen(t, t.TempDir(), config.Addresses{API: anyAddress, Member: anyAddress, Gossip: anyAddress})

	for _, e := range []Endpoint{p.Endpoints.API, p.Endpoints.Member, p.Endpoints.Gossip} {
		number := netip.MustParseAddrPort(e.Advertise).Port()
		if number < minFreePort || number > maxFreePort {
			t.Errorf("got port %d, want one from %d to %d", number, minFreePort, maxFreePort)
		}

		if _, err := net.Listen("tcp", e.Listen); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("opening %s again: got %v, want %v", e.Listen, err, syscall.EADDRINUSE)
		}
	}

	if p.Storage != nil {
		t.Errorf("got a storage port at %s, want none", p.Storage.Addr())
	}
}

func TestNetworkHandsOutOpenPorts(t *testing.T) {
	p := mustOpen(t, t.TempDir(), config.Addresses{Member: anyAddress, Gossip: anyAddress})

	for _, want := range []string{p.Endpoints.Member.Listen, p.Endpoints.Gossip.Listen} {
		l, err := p.Network().Listen(want)
		check(t, err)

		if got := l.Addr().String(); got != want {
			t.Errorf("TCP: got %s, want %s", got, want)
		}
	}

	udp, err := p.Network().ListenPacket(p.Endpoints.Gossip.Listen)
	check(t, err)

	if got := udp.LocalAddr().String(); got != p.Endpoints.Gossip.Listen {
		t.Errorf("UDP: got %s, want %s", got, p.Endpoints.Gossip.Listen)
	}
}

func TestSavedPort(t *testing.T) {
	saved := testenv.ReserveAddress(t)
	configured := testenv.ReserveAddress(t)

	dir := t.TempDir()
	check(t, Endpoints{API: Endpoint{Listen: saved}}.Save(dir))

	for listen, want := range map[string]string{anyAddress: saved, configured: configured} {
		p := mustOpen(t, dir, config.Addresses{API: listen})

		if got := p.API.Addr().String(); got != want {
			t.Errorf("listening on %s: got %s, want %s", listen, got, want)
		}
	}
}

// A gossip port that is in use only for UDP is reported with its flag, and no port stays open.
func TestUDPPortInUse(t *testing.T) {
	bcmtest.NetworkNamespace(t, nil) // no other test has ports here

	listen := config.Addresses{API: "127.0.0.1:7443", Gossip: "127.0.0.1:7445"}
	other, err := net.ListenPacket("udp", listen.Gossip)
	check(t, err)

	_, err = OpenPorts(t.Context(), t.TempDir(), listen, config.Addresses{}, "")
	if err == nil || !strings.Contains(err.Error(), "--listen-gossip") {
		t.Errorf("got %v, want an error that names --listen-gossip", err)
	}

	check(t, other.Close())
	mustOpen(t, t.TempDir(), listen)
}
