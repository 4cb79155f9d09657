package founding

import (
	"errors"
	"fmt"
	"io"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"bcm/cmd/bcm/bcmtest"
	"bcm/cmd/bcm/datadir"
	"bcm/internal/test/testenv"
	"bcm/pki"
)

func TestSeededStarts(t *testing.T) { testSeeds(t, testenv.Seeds(10, 1000), true) }

func TestSeededStartsWithRaft(t *testing.T) { testSeeds(t, testenv.Seeds(2, 100), false) }

func testSeeds(t *testing.T, seeds iter.Seq[uint64], withoutRaft bool) {
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			r, founders := rand.New(rand.NewPCG(seed, 0)), 3+int(seed%2)*2
			inSite(t, founders, r.IntN(3), func(s *site) {
				s.withoutRaft = withoutRaft
				if withoutRaft && seed%5 > 0 { // gossip takes time, and the addresses suffice
					s.each(func(h *host) { h.cfg.Seeds = nil })
				}

				lostMember := disturb(s, r, founders/2)
				if lostMember && s.clusters() == 0 {
					s.each((*host).stop) // founders that have heard of the lost cluster ask for a restart
				}

				s.net.Heal()
				s.awaitCluster()
			})
		})
	}
}

// disturb starts the hosts in any order, with faults. Most begin around the creation of the cluster.
func disturb(s *site, r *rand.Rand, disks int) (lostMember bool) {
	pick := func() *host { return s.hosts[r.IntN(len(s.hosts))] }
	pause := func(most time.Duration) { s.pass(time.Duration(r.Int64N(int64(most)))) }

	for _, i := range r.Perm(len(s.hosts)) {
		pause(2 * time.Second)
		s.hosts[i].start()
	}

	if r.IntN(4) > 0 {
		s.pass(listenFirst - time.Second)
	}
	for range r.IntN(3) * 50 {
		if s.clusters() == 0 {
			s.pass(50 * time.Millisecond)
		}
	}

	for range 2 + r.IntN(10) {
		pause(time.Millisecond << r.IntN(13))

		h := pick()
		if !h.isMember.Load() { // prefers those that have the cluster
			h = pick()
		}

		switch fault := r.IntN(8); {
		case fault < 2 && disks > 0:
			disks--
			h.stop()
			lostMember = lostMember || s.clusters() > 0 // a stopped host may have the cluster, too
			h.empty()
			h.start()
		case fault < 4:
			s.net.Cut(h.ip, pick().ip)
		case fault == 4:
			s.each(func(other *host) { s.net.Cut(other.ip, h.ip) })
		case fault == 5:
			h.stop()
		case fault == 6:
			s.net.Heal()
		default:
			s.each((*host).start)
		}
	}

	return lostMember
}

func TestReasonsToWait(t *testing.T) {
	for want, change := range map[string]func(third *Config){
		"10.0.0.3:7443 (dial":                  func(c *Config) { c.Listen.API = "10.0.0.3:1" },
		"10.0.0.3:7443 (it has another secret": func(c *Config) { c.Secret = pki.NewManagerSecret() },
		"called manager-2, like another":       func(c *Config) { c.Node.Name = "manager-2" },
		"manager-3 has found the same":         func(c *Config) { c.Founders = c.Founders[:1] },
	} {
		inSite(t, 3, 1, func(s *site) {
			change(&s.hosts[2].cfg)
			s.each((*host).start)
			s.pass(time.Minute)

			if s.hosts[0].wantReason(want); s.clusters() > 0 {
				s.t.Errorf("%s: got a cluster", want)
			}
		})
	}
}

func TestGossipFindsFoundersByName(t *testing.T) {
	inSite(t, 3, 1, func(s *site) {
		s.each(func(h *host) {
			h.cfg.Founders = []string{"manager-1:7443", "manager-2:7443", "manager-3:7443"}
			h.cfg.Seeds, h.cfg.Others = []string{"10.0.0.2:7445"}, []string{"10.0.0.2:7443"}
		})
		s.awaitCluster()
	})
}

func TestManagersThatEachNameThemselvesFoundNoTwoClusters(t *testing.T) {
	inSite(t, 3, 0, func(s *site) {
		for i, h := range s.hosts {
			h.cfg.Founders, h.cfg.Others = h.cfg.Founders[i:i+1], h.cfg.Founders
		}

		s.each((*host).start)
		if s.pass(time.Minute); s.clusters() > 1 {
			s.t.Errorf("got %d clusters", s.clusters())
		}
	})
}

func TestEmptiedOnlyFounderJoinsThoseWhoCall(t *testing.T) {
	inSite(t, 1, 2, func(s *site) {
		s.awaitCluster()
		s.pass(time.Minute) // the others get their votes
		s.hosts[0].empty()
		s.awaitCluster()
	})
}

func TestEarlierClusterIsHeard(t *testing.T) {
	inSite(t, 3, 1, func(s *site) {
		s.awaitCluster()
		for _, h := range s.hosts[:3] {
			h.empty()
		}

		s.each((*host).start)
		s.pass(time.Minute)
		if s.clusters() != 1 {
			s.t.Error("got a second cluster")
		}

		s.hosts[3].stop()
		if s.pass(5 * time.Minute); s.clusters() > 1 {
			s.t.Error("got a second cluster while the last manager was rebooting")
		}

		s.hosts[3].empty()
		s.each((*host).stop)
		s.awaitCluster()
	})
}

func TestOnlyTheManagersSecretGetsAnAnswer(t *testing.T) {
	inSite(t, 1, 0, func(s *site) {
		h := s.hosts[0]
		guessed := h.cfg.Secret
		guessed.Secret = h.cfg.Secret.ForAgents("agent").Secret

		for _, advance := range []func(){h.start, s.awaitCluster} {
			advance()
			s.pass(time.Second)

			for i, secret := range []pki.Token{h.cfg.Secret, h.cfg.Secret.ForAgents("agent"), guessed} {
				var got status
				err := h.get(secret, statusPath, &got)
				if (err == nil) != (i == 0) || got.Charter != nil {
					s.t.Errorf("secret %d: got %+v, %v", i, got, err)
				}
			}
		}

		if err := h.get(pki.NewManagerSecret(), statusPath, nil); !errors.Is(err, pki.ErrSecret) {
			s.t.Errorf("got %v, want %v", err, pki.ErrSecret)
		}
	})
}

func TestAgentCannotPoseAsManager(t *testing.T) {
	inSite(t, 1, 0, func(s *site) {
		h := s.hosts[0]
		h.cfg.Secret = h.cfg.Secret.ForAgents("agent")
		h.start()
		s.pass(time.Second)
		h.wantReason("it has another secret")
	})
}

func TestInterruptedFounderResumes(t *testing.T) {
	inSite(t, 1, 0, func(s *site) {
		h := s.hosts[0]
		id, err := datadir.OpenIdentity(h.cfg.Dir, h.cfg.Node.Name)
		bcmtest.Check(s.t, err)
		csr, err := id.SigningRequest()
		bcmtest.Check(s.t, err)

		h.cfg.Node.ID = id.ID()
		c, err := newCharter(h.cfg.Secret, []status{{Node: h.cfg.Node, CSR: csr}}, "none")
		bcmtest.Check(s.t, err)
		bcmtest.Check(s.t, charterIn(h.cfg.Dir, datadir.NewCharterFile).Write(*c))
		bcmtest.Check(s.t, c.install(h.cfg.Dir, id))
		bcmtest.Check(s.t, os.Remove(filepath.Join(h.cfg.Dir, "cluster.json")))

		s.pass(time.Second)
		s.awaitCluster()
	})
}

func TestSecretsAreNeverOverwritten(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "new")
	create := func() pki.Token {
		bcmtest.Check(t, createSecrets(dir, io.Discard))
		token, err := readSecret(filepath.Join(dir, "agent.secret"))
		bcmtest.Check(t, err)
		return token
	}

	first := create()
	bcmtest.Check(t, os.Remove(filepath.Join(dir, "agent.secret")))
	if create() != first {
		t.Error("the agents' secret has changed")
	}

	bcmtest.Check(t, os.Remove(filepath.Join(dir, managerFile)))
	if createSecrets(dir, io.Discard) == nil {
		t.Error("the secrets of two grids were mixed")
	}
}
