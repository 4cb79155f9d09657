package health

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"bcm/api/backend"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// ProtectionStatus says how well a client or a task is protected.
type ProtectionStatus string

// The statuses, worst first.
const (
	Unprotected ProtectionStatus = "unprotected" // no backup can be restored
	Overdue     ProtectionStatus = "overdue"     // the newest good backup is too old
	AtRisk      ProtectionStatus = "at_risk"     // a backup exists, but other evidence is missing
	Unscheduled ProtectionStatus = "unscheduled" // nothing starts the next backup
	NewlyAdded  ProtectionStatus = "new"         // there never was a backup, and the first is not due yet
	Retired     ProtectionStatus = "retired"     // the machine is gone, and its backups can be restored
	Protected   ProtectionStatus = "protected"
)

// ProtectionStatuses returns all statuses, worst first.
func ProtectionStatuses() []ProtectionStatus {
	return []ProtectionStatus{Unprotected, Overdue, AtRisk, Unscheduled, NewlyAdded, Retired, Protected}
}

// Rank returns the position of a status in [ProtectionStatuses].
func (s ProtectionStatus) Rank() int { return slices.Index(ProtectionStatuses(), s) }

// NeedsNoAction reports whether the status is Protected, Retired or NewlyAdded.
func (s ProtectionStatus) NeedsNoAction() bool { return s.Rank() >= NewlyAdded.Rank() }

// JudgedClient is the protection of a client.
type JudgedClient struct {
	hasLostTasks bool   // see [fsm.KeptClient.Lost]
	movedText    string // replaces the reason of a retired client

	Verdict
	Client *fsm.Client
	Remote *fsm.RemoteObject // set for a client of a SEP sesam server
	// BackedUpAt is the end of the newest good backup. With several tasks, the one that is furthest
	// behind counts. It is 0 if a task has none.
	BackedUpAt   table.Time
	Tasks        []JudgedTask // also disabled ones, by name
	Copies       int          // storages from which the newest backups could be restored now
	WantedCopies int          // storages that should have them
	QuotaFull    bool         // new backups don't fit into the quota
}

// JudgedTask says how well a task protects its client.
type JudgedTask struct {
	Verdict
	history
	ID, Name string
	Task     *fsm.Task         // nil for a task of a SEP sesam server
	Remote   *fsm.RemoteObject // nil for a task of the cluster
	// TooOldAt is the time at which the newest good backup becomes too old, or the first one overdue.
	// It is 0 if neither the task nor its schedule sets a limit.
	TooOldAt  table.Time
	DrilledAt table.Time // end of the last successful restore drill
	Stopped   string     // why no backup starts before TooOldAt, such as "it is disabled"; usually ""

	goodAt   table.Time // end of the newest good backup
	futureAt table.Time // end of a backup that is dated in the future
	copies   *copyCount // of the newest restorable backup

	firstCopy *fsm.Backup // of a database, while it runs; no other backup can end meanwhile

	// Of a server's task:
	failure     *fsm.RunFailure // until a success mends it
	failedLevel fsm.Level       // of the failure, if backups of lower levels have succeeded since
	chainFault  *chainFault
}

// BackedUpAt returns the end of the newest good backup, or 0 if there is none.
func (t *JudgedTask) BackedUpAt() table.Time { return t.goodAt }

// ProtectionInput is what the protection is computed from.
type ProtectionInput struct {
	View    *fsm.View
	Cluster backend.Observer
	Now     time.Time
	Last    LastResults
	Sees    func(row any) bool // whether the user may see a client or a task; nil shows all
}

// evaluator computes the protection of clients. It reads each schedule and each storage once.
type evaluator struct {
	ProtectionInput
	now       table.Time
	hasLeader bool
	damage    map[string]*fsm.Job  // see [LastResults.Damage]
	limits    map[string]*ageLimit // by the id of the schedule
	storages  map[string]storage   // by id

	onlyManager *fsm.Node // see [onlyManagerMachine]
	stateCopies fsm.StateCopies
}

// JudgeProtection returns the protection of all clients: those of the cluster, then those of each SEP sesam
// server. The caller must not modify their tasks and gaps.
func JudgeProtection(in ProtectionInput) []JudgedClient { return slices.Concat(judgeOrigins(in)...) }

// JudgeByClient is like [JudgeProtection], but copies no verdict. The caller may change only the map.
func JudgeByClient(in ProtectionInput) map[*fsm.Client]*JudgedClient {
	v := in.View
	all := make(map[*fsm.Client]*JudgedClient, v.Clients.Len()+v.RemoteObjects.Count("kind", string(fsm.ServerClient)))
	for _, part := range judgeOrigins(in) {
		for i := range part {
			all[part[i].Client] = &part[i]
		}
	}

	return all
}

func judgeOrigins(in ProtectionInput) [][]JudgedClient {
	parts := [][]JudgedClient{judgeOwnClients(in)}
	for s := range in.View.Servers.All() {
		parts = append(parts, judgeServer(in, s))
	}

	return parts
}

func judgeOwnClients(in ProtectionInput) []JudgedClient {
	v := in.View
	e := &evaluator{
		onlyManager:     onlyManagerMachine(in.View),
		stateCopies:     in.View.StateCopies(),
		ProtectionInput: in,
		now:             table.At(in.Now),
		hasLeader:       in.Cluster.Status().HasMajority(),
		damage:          in.Last.Damage(v),
		limits:          make(map[string]*ageLimit),
		storages:        make(map[string]storage),
	}

	all := make([]JudgedClient, 0, v.Clients.Len())
	for c := range v.Clients.All() {
		if in.Sees == nil || in.Sees(c) {
			all = append(all, e.evaluateClient(c))
		}
	}

	return all
}

func (e *evaluator) evaluateClient(c *fsm.Client) JudgedClient {
	out := JudgedClient{Client: c, WantedCopies: c.WantedCopies()}
	if r, ok := e.View.Repositories.Get(c.Repository); ok {
		out.QuotaFull = quotaFull(e.View, r)
	}

	for t := range e.View.Tasks.By("client", c.ID) {
		if e.Sees == nil || e.Sees(t) {
			out.Tasks = append(out.Tasks, JudgedTask{ID: t.ID, Name: t.Name, Task: t})
		}
	}

	slices.SortFunc(out.Tasks, func(a, b JudgedTask) int { return strings.Compare(a.Task.Name, b.Task.Name) })
	counted := false
	for i := range out.Tasks {
		t := &out.Tasks[i]
		e.evaluateTask(t, out.WantedCopies)
		if t.restorable != nil && (!counted || t.copies.current < out.Copies) {
			out.Copies, counted = t.copies.current, true
		}
	}

	if !counted && e.View.LastBackupDeletedAt(c.ID) != 0 {
		out.record(Unprotected, Gap{Code: HasBackup, Reason: "All its backups were deleted."})
	}
	if len(out.Tasks) == 0 {
		e.evaluateWithoutTask(&out)
	}

	out.includeTasks()
	e.checkStranded(&out)

	return out
}

// includeTasks adds the verdicts of a client's tasks to its own.
func (p *JudgedClient) includeTasks() {
	for i := range p.Tasks {
		t := &p.Tasks[i]
		p.include(&t.Verdict)
		if i == 0 || t.goodAt < p.BackedUpAt {
			p.BackedUpAt = t.goodAt
		}
	}
}

// Origin returns the name of the client's server, or "cluster".
func (p *JudgedClient) Origin(v *fsm.View) string {
	if p.Remote == nil {
		return fsm.OriginCluster
	}
	return model.NodeName(v, p.Remote.Server)
}

// evaluateWithoutTask judges a client that no task backs up.
func (e *evaluator) evaluateWithoutTask(c *JudgedClient) {
	if c.Client.Retired && isStandIn(e.View, c.Client) {
		c.worsen(Retired, "It is retired, and has no backups. Its namesake on a server is judged separately.")
		return
	}

	var h history
	for b := range e.View.Backups.By("restorable", c.Client.ID) {
		if !b.IsImport() || c.Client.Retired { // a machine that is gone may have only imports
			e.consider(&h, b)
		}
	}

	gap := Gap{Code: HasTask, Reason: "No task backs it up."}
	b := cmp.Or(h.Newest, h.restorable)
	if b == nil {
		c.record(Unprotected, gap)
		return
	}

	c.BackedUpAt = cmp.Or(b.TakenAt, b.FinishedAt)
	newest := " Its newest backup is from " + formatTime(c.BackedUpAt) + "."
	if gap.Reason += newest; c.Client.Retired {
		c.worsen(Retired, "It is retired."+newest)
	} else {
		c.record(Unscheduled, gap)
	}

	count := e.countCopies(b, c.WantedCopies)
	c.Copies = count.current
	status, reason := count.checkReachable()
	c.record(status, Gap{Code: ReachableCopy, Reason: reason})
}

// evaluateTask fills in the protection of t.Task.
func (e *evaluator) evaluateTask(t *JudgedTask, wantedCopies int) {
	t.history = e.historyOf(t.Task)
	t.goodAt, t.futureAt = fsm.ValueOf(t.Newest).FinishedAt, fsm.ValueOf(t.future).FinishedAt
	t.DrilledAt = e.Last.DrillSucceeded[TaskResults{Client: t.Task.Client, ID: t.Task.ID}]
	t.TooOldAt = e.tooOldAt(t.Task, cmp.Or(t.BackedUpAt(), t.Task.CreatedAt))
	t.Stopped = e.whyStopped(t.Task, t.TooOldAt)

	b := e.View.OpenCopy(t.ID)
	if b != nil && b.Part == fsm.FirstCopyPart && b.Status.Live() {
		t.firstCopy = b
	}

	if !e.hasLeader { // first, because it explains the gaps that follow from it
		t.record(AtRisk, noLeader)
	}

	if t.restorable == nil {
		status, reason := e.whyNoBackup(t)
		t.record(status, Gap{HasBackup, t.Task.Name, reason})
	} else {
		t.copies = new(e.countCopies(t.restorable, wantedCopies))
		for _, r := range requirements {
			status, reason := r.check(e, t)
			t.record(status, Gap{r.evidence, t.Task.Name, reason})
		}
	}
}

var noLeader = Gap{Code: HasLeader, Reason: "The managers have no leader, so its present state is unknown."}

// formatTime formats a time for a text. The console and notifications recognise this form and
// convert it to the reader's time zone, which needs the date.
func formatTime(t table.Time) string { return t.Time().UTC().Format("2006-01-02 15:04 UTC") }
