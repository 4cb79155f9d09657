package daemon

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/sync/errgroup"

	"bcm/agent"
	"bcm/agent/sim"
	"bcm/api/agentclient"
	"bcm/cmd/bcm/config"
	"bcm/cmd/bcm/datadir"
	"bcm/cmd/bcm/service"
	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/pki"
)

// simulatedStorageAddress is the address of simulated storages. Nothing connects to it.
const simulatedStorageAddress = "simulated.invalid:7446"

// runSimulated runs n simulated nodes in one process, each with its own identity and
// journal. They are assigned the roles in turn.
func runSimulated(ctx context.Context, c config.Config, n int, behaviour sim.Config, log hclog.Logger) error {
	if len(c.Roles) == 0 {
		c.Roles = []string{fsm.RoleBackupManager, fsm.RoleStorage}
	}
	if err := config.CheckRoles(c.Roles); err != nil {
		return err
	}

	lock, err := agent.LockDir(c.DataDir)
	if err != nil {
		return err
	}
	defer lock.Unlock()

	var joined atomic.Int64
	turns := sim.NewTurns()
	group, ctx := errgroup.WithContext(ctx)
	for _, s := range newSimulatedNodes(c, n, behaviour, log) {
		group.Go(func() error {
			if err := s.ensureJoined(ctx); err != nil {
				return err
			}

			if joined.Add(1) == int64(n) {
				log.Info("simulating", "nodes", n)
				service.Ready(log)
			}

			return s.run(ctx, turns)
		})
	}

	return group.Wait()
}

// simulatedNode is one simulated node.
type simulatedNode struct {
	cfg       config.Config
	behaviour sim.Config
	log       hclog.Logger
	identity  *agent.Identity
	storage   *sim.Storage // nil unless the node is a storage
}

// newSimulatedNodes gives the nodes the join tokens in turn. The agents of clients need one each.
func newSimulatedNodes(c config.Config, n int, behaviour sim.Config, log hclog.Logger) []*simulatedNode {
	var tokens, addresses []string
	for _, word := range c.Join {
		if strings.HasPrefix(word, pki.TokenPrefix) {
			tokens = append(tokens, word)
		} else {
			addresses = append(addresses, word)
		}
	}

	nodes := make([]*simulatedNode, n)
	for i := range n {
		nodeConfig := c
		nodeConfig.Name = fmt.Sprintf("%s-%04d", c.Name, i+1)
		nodeConfig.DataDir = filepath.Join(c.DataDir, nodeConfig.Name)
		nodeConfig.Roles = []string{c.Roles[i%len(c.Roles)]}
		if len(tokens) > 0 {
			nodeConfig.Join = append(slices.Clip(addresses), tokens[i%len(tokens)])
		}

		s := &simulatedNode{
			cfg:       nodeConfig,
			behaviour: behaviour,
			log:       log.Named(nodeConfig.Name),
		}

		s.log.SetLevel(max(log.GetLevel(), hclog.Warn)) // a thousand nodes would log too much
		nodes[i] = s
	}

	return nodes
}

func (s *simulatedNode) ensureJoined(ctx context.Context) (err error) {
	if s.identity, err = datadir.OpenIdentity(s.cfg.DataDir, s.cfg.Name); err != nil {
		return err
	}

	err = s.identity.CheckUsable(time.Now())
	if errors.Is(err, agent.ErrExpired) {
		return nil // it renews its certificate first
	}
	if !errors.Is(err, pki.ErrNoIdentity) {
		return err
	}

	self := describeNode(s.cfg, service.Endpoints{}, s.identity, s.cfg.Roles)
	self.Addresses = s.addresses()
	_, err = joinGrid(ctx, s.cfg.Join, s.identity, self, nil, nil, s.log)

	return err
}

func (s *simulatedNode) addresses() fsm.Addresses {
	if s.cfg.Roles[0] == fsm.RoleStorage {
		return fsm.Addresses{Storage: simulatedStorageAddress}
	}
	return fsm.Addresses{}
}

func (s *simulatedNode) run(ctx context.Context, turns sim.Turns) error {
	managers := agentclient.New(s.identity.Holder, s.identity.Managers(), nil)
	managers.SetWait(pollTimeout(s.cfg.Roles))
	var roles []agent.Role
	if s.cfg.Roles[0] == fsm.RoleStorage {
		s.storage = sim.NewStorage(s.behaviour)
		roles = append(roles, s.storage)
	} else {
		roles = append(roles, sim.NewBackup(s.cfg.Roles[0], s.behaviour))
	}

	a, err := agent.New(agent.Config{
		Node:     s.identity.ID(),
		Dir:      filepath.Join(s.cfg.DataDir, "agent"),
		Cluster:  turns.Limit(managers),
		Roles:    roles,
		Log:      s.log,
		Facts:    s.nodeReport,
		Machine:  simulatedMachine(),
		Identity: s.identity,
		Leave:    true,
		RetryMax: pollTimeout(s.cfg.Roles),
	})
	if err != nil {
		return err
	}

	var group errgroup.Group
	group.Go(func() error { return a.Run(ctx) })
	group.Go(func() error { return s.identity.RunRenewal(ctx, managers, managers.Refresh, s.log) })

	return group.Wait()
}

// simulatedMachine is that of all simulated nodes, so each can take over from the others.
var simulatedMachine = sync.OnceValue(func() fsm.Machine { return agent.ReadMachine("") })

func (s *simulatedNode) nodeReport() command.ReportNode {
	f := command.ReportNode{
		ID:          s.identity.ID(),
		Addresses:   s.addresses(),
		Version:     Version,
		Understands: fsm.Version,
		Slots:       s.cfg.Slots,
		Trust:       s.identity.Trust(),
		Machine:     simulatedMachine(),
	}
	if s.storage != nil {
		f.Capacity = s.storage.Usage()
	}

	return f
}
