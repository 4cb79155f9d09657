package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// serverFacts has all that the verdicts about a SEP sesam server depend on, other than its objects.
type serverFacts struct {
	server *fsm.SesamServer
	name   string
	doubt  Gap // why none of its clients is green; usually the zero value
}

// evidenceLists are the lists of a server without which its clients can't be judged.
var evidenceLists = []string{fsm.CanResults, fsm.CanEvents, fsm.CanSchedules, fsm.CanTasks, fsm.CanClients}

func factsOf(v *fsm.View, s *fsm.SesamServer, now time.Time) serverFacts {
	f := serverFacts{server: s, name: model.NodeName(v, s.ID)}
	doubt := func(code Evidence, format string, args ...any) {
		f.doubt = Gap{Code: code, Reason: fmt.Sprintf(format, args...)}
	}

	switch unread, age := unreadLists(s, evidenceLists...), table.At(now).Sub(s.ResultsAt); {
	case s.Disabled:
		doubt(ReachableCopy, "Server %s is disabled, so its backups are not watched.", f.name)
	case !s.Reachable():
		doubt(ReachableCopy, "Server %s is not reached, so its present state is unknown.", f.name)
	case len(unread) > 0:
		doubt(HasResults, "The %s of %s can't be read.", joinNames(unread), f.name)
	case s.ResultsAt == 0:
		doubt(HasResults, "The results of %s have not been read yet.", f.name)
	case age >= fsm.MaxResultsAge || age < -maxClockSkew:
		doubt(HasResults, "The results of %s were last read at %s.", f.name, formatTime(s.ResultsAt))
	}

	return f
}

// unreadLists returns those of some lists that can't be read from a server.
func unreadLists(s *fsm.SesamServer, lists ...string) (unread []string) {
	for _, list := range lists {
		if _, missing := s.MissingCapabilities[list]; missing {
			unread = append(unread, list)
		}
	}

	return unread
}

// judgeServer returns the clients of a server that the user may see. The caller must not modify them.
func judgeServer(in ProtectionInput, s *fsm.SesamServer) []JudgedClient {
	v := in.View
	facts := factsOf(v, s, in.Now)
	if !in.Cluster.Status().HasMajority() {
		facts.doubt = cmp.Or(facts.doubt, noLeader)
	}

	kinds := []fsm.RemoteKind{fsm.ServerSchedule, fsm.ServerClient, fsm.ServerTask}
	all := model.CachedObjects(v, s.ID, kinds, facts, func(rows []*fsm.RemoteObject) []JudgedClient {
		return judgeServerRows(v, facts, rows)
	})

	isHidden := func(t JudgedTask) bool { return !in.Sees(t.Remote) }
	hasHidden := func(c JudgedClient) bool { return !in.Sees(c.Remote) || slices.ContainsFunc(c.Tasks, isHidden) }
	if in.Sees == nil || !slices.ContainsFunc(all, hasHidden) {
		return all
	}

	visible := make([]JudgedClient, 0, len(all))
	for _, c := range all {
		if !in.Sees(c.Remote) {
			continue
		}

		if slices.ContainsFunc(c.Tasks, isHidden) {
			c.Tasks = slices.DeleteFunc(slices.Clone(c.Tasks), isHidden)
			facts.summarise(&c)
		}

		visible = append(visible, c)
	}

	return visible
}

// suspiciousOnServer returns the id of the suspicious backup of a server's task, or "". The task may be nil.
func suspiciousOnServer(v *fsm.View, task *fsm.RemoteObject) string {
	if task == nil || task.Runs == nil {
		return ""
	}

	s, ok := v.Servers.Get(task.Server)
	if !ok || model.ForeignAnomaly(s, task) == "" {
		return ""
	}

	return model.NewestFullID(task)
}

// ServerFigures summarises the backups of a SEP sesam server.
type ServerFigures struct {
	Clients int `json:"clients"`
	Tasks   int `json:"tasks"`

	// Number of clients by the status of their protection
	ByStatus map[string]int `json:"by_status"`

	// The last run of each task, if it ended in the last 24 hours
	LastDay DayStats `json:"last_24h"`

	Datastores []Datastore `json:"datastores"`

	// Start of the last complete read of its results; null if there was none
	ResultsAt *time.Time `json:"results_at"`

	// Why none of its clients counts as protected; usually absent
	Problem string `json:"problem,omitempty"`
}

// Datastore is a place where a SEP sesam server stores backups.
type Datastore struct {
	ID   string `json:"id"`
	Name string `json:"name"`

	// Absent if the server doesn't report it
	Space *DatastoreSpace `json:"space,omitempty"`
}

// DatastoreSpace has the bytes of a datastore, as its server reports them.
type DatastoreSpace struct {
	Total int64 `json:"total"`
	Used  int64 `json:"used"`
	Free  int64 `json:"free"`

	// Whether less than a tenth is free
	NearlyFull bool `json:"nearly_full"`
}

// SpaceOf returns the space of a datastore, or nil if it is unknown.
func SpaceOf(m *fsm.RemoteObject) *DatastoreSpace {
	if m.Total <= 0 {
		return nil
	}

	free := max(0, m.Total-m.Used)
	return &DatastoreSpace{m.Total, m.Used, free, float64(free) < minFreeShare*float64(m.Total)}
}

// FiguresOfServer returns the figures of the server with an id, as far as the user may see its objects.
func FiguresOfServer(in ProtectionInput, id string) ServerFigures {
	out := ServerFigures{ByStatus: map[string]int{}, Datastores: []Datastore{}}
	s, ok := in.View.Servers.Get(id)
	if !ok {
		return out
	}

	clients := judgeServer(in, s)
	out.Clients, out.ResultsAt = len(clients), model.TimeOrNil(s.ResultsAt)
	out.Problem = factsOf(in.View, s, in.Now).doubt.Reason
	for status, n := range CountProtection(clients) {
		out.ByStatus[string(status)] = n
	}

	var day SpanStats
	begin := table.At(in.Now.Add(-fsm.Day))
	for _, c := range clients {
		out.Tasks += len(c.Tasks)
		for i := range c.Tasks {
			runs := c.Tasks[i].Remote.Runs
			switch {
			case runs == nil || runs.LastAt < begin:
			case runs.Full.At == runs.LastAt && runs.Full.IsSuspicious(s.Accepted[c.Tasks[i].Name]):
				day.count(fsm.Warning)
				out.LastDay.Suspicious++
			default:
				day.count(runs.Last)
			}
		}
	}

	out.LastDay.Succeeded = day.Succeeded
	out.LastDay.Warning = day.Warning
	out.LastDay.Failed = day.Failed
	for m := range model.ObjectsOf(in.View, id, fsm.ServerDatastore) {
		if in.Sees == nil || in.Sees(m) {
			out.Datastores = append(out.Datastores, Datastore{m.ID, m.Name, SpaceOf(m)})
		}
	}

	slices.SortFunc(out.Datastores, func(a, b Datastore) int { return cmp.Compare(a.Name, b.Name) })
	return out
}
