package health

import (
	"fmt"
	"slices"
	"strings"

	"bcm/api/alerttype"
	"bcm/api/backend"
	"bcm/api/model"
	"bcm/fsm"
)

// laggingAdvice is for a manager that runs. Small packets, such as those of gossip, may pass where changes don't.
const laggingAdvice = "check the load of %s, its port for members, and whether its network loses large packets (MTU)"

const addManager = "bcm node add NAME --roles cluster-manager"

// checkMajority reports that the managers have no majority, or would lose it with the next failure. explained
// says that other alerts, restarts or maintenance account for all failed voters.
func (a *collector) checkMajority(cluster model.Object, s backend.Status, explained bool) {
	p := problem{severity: critical, impact: ImpactAtRisk, object: cluster}

	switch voters := len(s.Voters()); {
	case s.Relay != "": // the others have a leader; see [collector.checkLinks]
		return
	case !s.HasMajority():
		describeNoMajority(&p, s)
	case voters > 1 && s.FailureTolerance == 0 && !explained:
		p.since = a.firstOutage(s.Members)
		p.outage = p.since != 0
		describeNoTolerance(&p, s)
	case voters == 1:
		describeSingleVoter(&p, s)
		if len(s.Members) == 1 && a.isOneMachine(s.Members[0].ID) {
			p.severity = notice
		}
	default:
		return
	}

	a.add(p)
}

func describeNoMajority(p *problem, s backend.Status) {
	p.kind = alerttype.NoLeader
	p.harm = "The managers have no majority: no new backups start, and nothing can be changed"
	p.cause = s.MissingManagers()
	if p.cause == "" {
		p.cause = "They run, but have not elected a leader"
		p.nextStep, p.command = "Check the network between them, and read their logs", "journalctl -u bcm-manager"
		return
	}

	if s.Leader == "" && s.MayHaveMajority() {
		p.harm = "This manager reaches no majority. Unless it is only cut off, no new backups start"
		p.nextStep = "Ask another manager, and check the network. " +
			`Start the managers that are down; if their machines are lost, see "Recovery" in the manual`

		return
	}

	adviseOnVoters(p, s, "see bcm manager recover --help")
}

func describeNoTolerance(p *problem, s backend.Status) {
	p.kind = alerttype.NoFailureTolerance
	p.harm = "If one more manager fails, no new backups start and nothing can be changed"
	p.cause = s.MissingManagers()
	if p.cause == "" {
		p.cause = fmt.Sprintf("Only %d managers have a vote", len(s.Voters()))
		p.nextStep, p.command = "Add a manager", addManager
		return
	}

	if i := slices.IndexFunc(s.Members, func(m backend.Member) bool { return m.Spare && m.Healthy }); i >= 0 {
		p.cause += ". The spare " + s.Members[i].Name + " takes over a vote within three minutes"
	}

	adviseOnVoters(p, s, "use bcm node remove, and add another one")
}

// adviseOnVoters sets the next step for the voters that are not healthy.
func adviseOnVoters(p *problem, s backend.Status, ifLost string) {
	var steps, down []string
	for _, m := range s.Voters() {
		switch {
		case m.Healthy:
		case m.Full != "":
			steps = append(steps, "free space on "+m.Name)
		case m.DiskFault != "" || m.Damaged || m.OtherCluster || m.Clock != "":
			steps = append(steps, "see the alert about "+m.Name)
		case len(m.CutFrom) > 0:
			steps = append(steps, "check the network between "+m.Name+" and "+joinNames(m.CutFrom))
		case m.Running:
			steps = append(steps, fmt.Sprintf(laggingAdvice, m.Name))
		case m.Understands > 0 && m.Understands < fsm.Previous: // 0 means unknown
			steps = append(steps, "upgrade and start "+m.Name)
		default:
			down = append(down, m.Name)
		}
	}

	if len(down) > 0 {
		slices.Sort(down)
		steps = append(steps, fmt.Sprintf("start %s (if a manager is lost for good, %s)", joinNames(down), ifLost))
		p.command = "systemctl start bcm-manager"
	}

	p.nextStep = capitalise(strings.Join(steps, "; "))
}

func describeSingleVoter(p *problem, s backend.Status) {
	p.kind, p.severity = alerttype.SingleManager, warning
	p.harm = "If " + s.Voters()[0].Name + " fails, no new backups start and nothing can be changed"
	p.command = addManager

	switch len(s.Members) {
	case 1:
		p.cause, p.nextStep = "It is the only manager", "Add two managers, so that one may fail"
	case 2:
		spare := s.Members[slices.IndexFunc(s.Members, func(m backend.Member) bool { return !m.Voter })]
		p.cause = "It has the only vote. " + spare.Name + " is a spare, and can't take over without it"
		p.nextStep = "Add a third manager, so that all three vote and one may fail"
	default:
		p.cause = "It has the only vote, until two of the other managers are healthy"
		p.nextStep, p.command = "Check the other managers", "bcm operator raft list-peers"
	}
}

// describeManagerOutage sets the harm of an offline manager, which depends on whether it has a vote.
func (a *collector) describeManagerOutage(p *problem, n *fsm.Node, offlinePredicate string) {
	p.harm = fmt.Sprintf("One manager fewer may fail: %s %s", n.Name, offlinePredicate)
	p.nextStep = "Start the manager"

	if slices.ContainsFunc(a.Status().Members, func(m backend.Member) bool { return m.ID == n.ID && m.Spare }) {
		p.severity, p.impact = warning, ImpactOther
		p.harm = fmt.Sprintf("A spare manager is missing: %s %s", n.Name, offlinePredicate)
		p.nextStep = "If it is lost for good, use bcm node remove. Otherwise start it"

		return
	}

	// These alerts name all missing voters, and have the advice for them.
	cluster := string(a.View.Setting(fsm.ClusterID))
	p.causes = append(p.causes, alertIDs("cluster", cluster, alerttype.NoLeader, alerttype.NoFailureTolerance)...)
}
