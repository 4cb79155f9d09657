package daemon

import (
	"context"
	"strings"
	"testing"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
)

const loopback = "127.0.0.1:0"

// A node on loopback starts on a host without a network, although the ports that it doesn't use
// have no address there.
func TestUnusedPortsNeedNoNetwork(t *testing.T) {
	for role, c := range map[string]struct {
		open   func(context.Context, config.Config) (*service.Ports, error)
		listen config.Addresses
	}{
		fsm.RoleManager: {openManagerPorts, config.Addresses{
			API:     loopback,
			Member:  loopback,
			Gossip:  loopback,
			Storage: ":0",
			Metrics: ":0",
		}},
		fsm.RoleStorage:       {openAgentPorts, config.Addresses{Storage: loopback, API: ":0"}},
		fsm.RoleBackupManager: {openAgentPorts, config.Addresses{Metrics: loopback, Storage: ":0"}},
	} {
		t.Run(role, func(t *testing.T) {
			bcmtest.NetworkNamespace(t, nil)

			cfg := config.Config{DataDir: t.TempDir(), Roles: []string{role}, Listen: c.listen}

			ports, err := c.open(t.Context(), cfg)
			if err != nil {
				t.Fatalf("got %v, want open ports", err)
			}

			ports.Close()
		})
	}
}

func TestManagerNeedsItsPorts(t *testing.T) {
	for flag, listen := range map[string]config.Addresses{
		"--listen-api":    {Member: loopback, Gossip: loopback},
		"--listen-member": {API: loopback, Gossip: loopback},
		"--listen-gossip": {API: loopback, Member: loopback},
	} {
		_, err := openManagerPorts(t.Context(), config.Config{DataDir: t.TempDir(), Listen: listen})
		if err == nil || !strings.Contains(err.Error(), flag) {
			t.Errorf("got %v, want an error that names %s", err, flag)
		}
	}
}
