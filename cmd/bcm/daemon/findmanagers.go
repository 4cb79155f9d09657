package daemon

import (
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"bcm/agent"
	"bcm/api/agentclient"
	"bcm/cluster/gossip"
	"bcm/cmd/bcm/cli/usage"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/pki"
)

// When the addresses of managers have changed, nodes search for them at the configured
// seeds, under the host names in their certificates, and by gossip. The TLS handshake shows
// whether a manager of the cluster answers.

const (
	searchInterval      = 5 * time.Second  // how often a node checks whether managers answer
	silenceBeforeSearch = 10 * time.Second // how long no manager must have answered before the search begins
	gossipTimeout       = 10 * time.Second
)

// searchManagers searches for other addresses of managers while none answers, until ctx ends.
func (n *node) searchManagers(ctx context.Context) error {
	tick := time.NewTicker(searchInterval)
	defer tick.Stop()
	lastAnswer := time.Now()
	for {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}

		if heard := n.managers.Heard(); heard.After(lastAnswer) {
			lastAnswer = heard
		}

		if time.Since(lastAnswer) < silenceBeforeSearch {
			if err := n.identity.SetManagerNames(n.managers.Names()); err != nil {
				n.log.Warn("saving the managers' names failed", "error", err)
			}
			continue
		}

		candidates := n.otherAddresses(ctx)
		n.log.Debug("looking for managers elsewhere", "addresses", candidates)
		n.managers.Add(candidates...)
	}
}

// otherAddresses lists addresses to try for managers that don't answer at their last ones.
func (n *node) otherAddresses(ctx context.Context) []fsm.Peer {
	addrs := otherAddresses(n.cfg, n.identity)
	if n.cfg.Gossip.KeyFile != "" && len(n.cfg.Gossip.Seeds) > 0 {
		asking, cancel := context.WithTimeout(ctx, gossipTimeout)
		defer cancel()

		found, err := n.discover(asking, gossip.DiscoverMembers)
		if err != nil {
			n.log.Debug("no manager was found by gossip", "error", err)
		}

		addrs = append(addrs, found...)
	}

	peers := make([]fsm.Peer, len(addrs))
	for i, addr := range addrs {
		peers[i].Address = addr
	}

	return peers
}

// discover finds managers by gossip if the node has a gossip key. search is
// [gossip.Discover] or [gossip.DiscoverMembers].
func (n *node) discover(
	ctx context.Context,
	search func(context.Context, string, []byte, []string, hclog.Logger) ([]string, error),
) ([]string, error) {
	g := n.cfg.Gossip
	if g.KeyFile == "" {
		return nil, nil
	}

	clusterID, key, err := config.ReadGossipKey(g.KeyFile)
	if err != nil {
		return nil, err
	}
	if len(g.Seeds) == 0 {
		return nil, usage.Errorf(
			"--gossip: the gossip key also needs the address of a manager to start from (host:7445)")
	}

	return search(ctx, clusterID, key, g.Seeds, n.log.Named("gossip"))
}

// otherAddresses lists the configured seeds, the host names of known managers, and the hosts of
// --join, with all ports that managers had.
func otherAddresses(c config.Config, id *agent.Identity) []string {
	_, joined, err := agentclient.SplitJoin(c.Join)
	if err != nil {
		joined = nil // already rejected by [config.Config.CheckStart]
	}

	hosts := id.ManagerNames()
	for _, addr := range joined { // API addresses, on the same hosts
		hosts = append(hosts, service.AdvertisedHost(addr))
	}

	var known []string
	for _, m := range id.Managers() {
		known = append(known, m.Address)
	}

	return append(c.SeedAddresses(), candidateAddresses(hosts, known)...)
}

// saveManagers saves the addresses and names of the other managers for the next start, when the
// state is empty until there is a leader.
func (m *manager) saveManagers(v *fsm.View) error {
	var peers []fsm.Peer
	var names []string
	for n := range v.Nodes.By("role", fsm.RoleManager) {
		if n.ID == m.identity.ID() || n.Addresses.Member == "" {
			continue
		}

		peers = append(peers, fsm.Peer{ID: n.ID, Address: n.Addresses.Member})
		names = append(names, n.Name)
		if c, ok := v.Certificates.Get(n.Certificate); ok {
			names = append(names, certificateNames(c.PEM)...)
		}
	}

	names = slices.DeleteFunc(names, func(name string) bool { return name == "localhost" })
	slices.Sort(names)
	return errors.Join(m.identity.SetManagers(peers), m.identity.SetManagerNames(slices.Compact(names)))
}

// certificateNames lists the host names for which a certificate is valid.
func certificateNames(certPEM []byte) []string {
	block, _ := pem.Decode(certPEM)
	if block == nil {
		return nil
	}

	cert, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil
	}

	return cert.DNSNames
}

// candidateAddresses combines hosts with all ports that managers had, without the addresses that
// are known already and without this host.
func candidateAddresses(hosts, known []string) []string {
	ports := []string{config.MemberPort}
	for _, addr := range known {
		_, port, err := net.SplitHostPort(addr)
		if err == nil && !slices.Contains(ports, port) {
			ports = append(ports, port)
		}
	}

	var addrs []string
	for _, host := range hosts {
		if host == "localhost" || !pki.IsHost(host) {
			continue
		}

		for _, port := range ports {
			addr := net.JoinHostPort(host, port)
			if !slices.Contains(addrs, addr) && !slices.Contains(known, addr) {
				addrs = append(addrs, addr)
			}
		}
	}

	return addrs
}
