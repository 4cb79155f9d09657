package daemon

import (
	"context"
	"errors"
	"slices"

	"bcm/api/agentclient"
	"bcm/cluster/raftstore"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/founding"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/pki"
)

// createCluster creates a cluster with this manager as its first.
func (m *manager) createCluster() error {
	password, generated, err := config.InitialAdminPassword(m.cfg.AdminPasswordFile)
	if err != nil {
		return err
	}
	if generated {
		m.generatedPassword = password
	}

	return m.createClusterWith(password)
}

func (m *manager) createClusterWith(password string) error {
	self := describeNode(m.cfg, m.endpoints, m.identity, []string{fsm.RoleManager})
	return datadir.CreateCluster(m.cfg.DataDir, m.identity, self, m.certificateHosts(), password)
}

// join makes this manager a member with the configured token or secret.
func (m *manager) join(ctx context.Context) error {
	self := describeNode(m.cfg, m.endpoints, m.identity, []string{fsm.RoleManager})

	token, addresses, _ := agentclient.SplitJoin(m.cfg.Join) // the start has checked it
	if token != nil && token.Lasting {
		return m.meetFounders(ctx, self, *token, addresses)
	}

	arguments := slices.Concat(m.cfg.Join, m.cfg.FounderAddresses())
	a, err := joinGrid(ctx, arguments, m.identity, self, nil, m.certificateHosts(), m.log)
	if err != nil {
		return err
	}

	return m.saveAdmission(a)
}

// meetFounders waits until this manager has founded a cluster with the others, or has joined theirs.
func (m *manager) meetFounders(ctx context.Context, self fsm.NewNode, secret pki.Token, others []string) error {
	service.Ready(m.log) // the other founders may be installed after this one

	return founding.Wait(ctx, founding.Config{
		Dir:      m.cfg.DataDir,
		Identity: m.identity,
		Node:     self,
		Hosts:    m.certificateHosts(),
		Secret:   secret,
		Founders: m.cfg.FounderAddresses(),
		Others:   append(others, m.cfg.SeedAPIs()...),
		Seeds:    m.cfg.FounderSeeds(),
		Network:  m.ports.Lend(),
		Listen: fsm.Addresses{
			API:    m.endpoints.API.Listen,
			Member: m.endpoints.Member.Listen,
			Gossip: m.endpoints.Gossip.Listen,
		},
		PasswordHash: func() (string, error) {
			password, generated, err := config.InitialAdminPassword(m.cfg.AdminPasswordFile)
			if generated {
				password = secret.AdminPassword()
			}
			return pki.HashPassword(password), err
		},
		Join: func(ctx context.Context, addresses []string) (bool, error) {
			csr, err := m.identity.SigningRequest(m.certificateHosts()...)
			if err != nil {
				return false, err
			}

			a, retry, err := joinOnce(ctx, secret, addresses, m.identity, self, csr)
			if err != nil {
				return retry, err
			}
			return false, m.saveAdmission(a)
		},
		Log: m.log,
	})
}

// saveAdmission writes the files of a manager that has joined.
func (m *manager) saveAdmission(a agentclient.Admission) error {
	if len(a.ClusterKey) == 0 {
		return errors.New("joining the grid: the managers did not send the cluster key; " +
			"was the token created for the role cluster-manager?")
	}

	s := datadir.Secrets{ClusterKey: a.ClusterKey, GossipKeys: [][]byte{a.GossipKey}}
	for _, other := range a.Managers {
		if other.Gossip != "" {
			s.Seeds = append(s.Seeds, other.Gossip)
		}
	}

	if err := s.Save(m.cfg.DataDir); err != nil {
		return err
	}

	return raftstore.Create(m.cfg.DataDir, raftstore.Metadata{
		Cluster: a.Cluster,
		ID:      m.identity.ID(),
		Name:    m.identity.Name(),
	})
}
