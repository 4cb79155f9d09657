package backend

import (
	"slices"
	"strings"
)

// Problem says why a manager is not healthy, as a sentence without a full stop. It is "" for a healthy one.
func (m Member) Problem() string {
	switch {
	case m.Healthy:
		return ""
	case m.Full != "":
		return m.Name + " has a full disk"
	case m.DiskFault != "":
		return m.Name + " can't write to its disk"
	case m.Damaged:
		return m.Name + " has a damaged state"
	case m.OtherCluster:
		return m.Name + " answers for another cluster"
	case m.Clock != "":
		return m.Name + " has a wrong clock"
	case len(m.CutFrom) > 0:
		return m.Name + " has no link to " + strings.Join(m.CutFrom, " and ")
	case m.Running && !m.Silent:
		return m.Name + " runs, but doesn't keep up"
	}

	return m.Name + " doesn't answer"
}

// HasDiskProblem reports whether the manager's disk takes no changes.
func (m Member) HasDiskProblem() bool { return m.Full != "" || m.DiskFault != "" }

// Voters returns the members with a vote.
func (s Status) Voters() []Member {
	return slices.DeleteFunc(slices.Clone(s.Members), func(m Member) bool { return !m.Voter })
}

// HasMajority reports whether the managers can store changes. A leader doesn't prove that: managers that
// can't write still answer it, and so keep it in office.
func (s Status) HasMajority() bool {
	voters, able := s.Voters(), 0
	for _, m := range voters {
		if (m.Healthy || m.Running) && !m.HasDiskProblem() {
			able++
		}
	}

	return s.Leader != "" && (able > len(voters)/2 || !slices.ContainsFunc(voters, Member.HasDiskProblem))
}

// MayHaveMajority reports whether a majority may work out of this manager's reach.
func (s Status) MayHaveMajority() bool {
	voters, mayRun := s.Voters(), 0
	for _, m := range voters {
		if m.Healthy || m.Running || m.Silent {
			mayRun++
		}
	}

	isSilent := func(m Member) bool { return m.Silent }
	return mayRun > len(voters)/2 && slices.ContainsFunc(voters, isSilent)
}

// MissingManagers names each voter that is not healthy, with its problem.
func (s Status) MissingManagers() string {
	var problems []string
	for _, m := range s.Voters() {
		if !m.Healthy {
			problems = append(problems, m.Problem())
		}
	}

	slices.Sort(problems)
	return strings.Join(problems, "; ")
}
