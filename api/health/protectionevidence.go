package health

import (
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// Evidence names something that the grid must have seen before it calls a task protected.
type Evidence string

// The kinds of evidence. Their values are part of the API.
const (
	HasTask       Evidence = "task"
	HasBackup     Evidence = "backup"
	ReachableCopy Evidence = "reachable_copy"
	Recent        Evidence = "recent"
	Accepted      Evidence = "accepted"
	Intact        Evidence = "intact"
	Proof         Evidence = "proof"
	AllCopies     Evidence = "all_copies"
	Drill         Evidence = "drill"
	Scheduled     Evidence = "schedule"
	RightMachine  Evidence = "machine"
	HasLeader     Evidence = "leader"
	HasResults    Evidence = "results"
	SafeSource    Evidence = "source"
	OtherDisk     Evidence = "other_disk"
	SafeKeys      Evidence = "keys"
)

// requirements has the checks for a task with a backup that can be restored. A check returns
// Protected only if it has seen its evidence; otherwise it returns a worse status and the reason.
var requirements = []struct {
	evidence Evidence
	check    func(e *evaluator, t *JudgedTask) (ProtectionStatus, string)
}{
	{ReachableCopy, (*evaluator).checkReachableCopy},
	{RightMachine, (*evaluator).checkMachine},
	{Accepted, (*evaluator).checkAccepted},
	{Accepted, (*evaluator).checkLog},
	{SafeSource, (*evaluator).checkSource},
	{Recent, (*evaluator).checkRecent},
	{Intact, (*evaluator).checkIntact},
	{AllCopies, (*evaluator).checkAllCopies},
	{OtherDisk, (*evaluator).checkOtherDisk},
	{SafeKeys, (*evaluator).checkKeys},
	{Drill, (*evaluator).checkDrill},
	{Proof, (*evaluator).checkProof},
	{Scheduled, (*evaluator).checkScheduled},
	{Scheduled, (*evaluator).checkOwnAgent},
}

// Verdict is the result of checks. Without any, it has no status.
type Verdict struct {
	Status  ProtectionStatus
	Reason  string // of the worst gap; "" if there is none
	Missing []Gap
}

// Gap is evidence that is missing.
type Gap struct {
	// task: no task backs up the client. backup: none can be restored. reachable_copy: no storage
	// that another node has lately reached has it. accepted: it is suspicious or lacks something.
	// recent: it is too old, or its time is unknown. intact: data is lost or damaged.
	// all_copies: a copy can't be used. machine: a clone may have taken the place of the machine.
	// drill: the last restore drill failed. proof: no node has seen all its data on the storage.
	// schedule: nothing starts the next backup in time. leader: the state may be outdated.
	// results: the lists of its SEP sesam server are unreadable or old.
	// other_disk: no copy is on another file system than the data.
	// keys: the loss of one disk would destroy the keys to the backups.
	// source: the last backup found its database or machine at risk. Later versions may add codes
	Code Evidence `json:"code"`

	// Name of the task; absent if the gap concerns the whole client
	Task string `json:"task,omitempty"`

	// Description, as a sentence
	Reason string `json:"reason"`
}

// record adds the result of a check.
func (v *Verdict) record(s ProtectionStatus, gap Gap) {
	if s != Protected {
		v.Missing = append(v.Missing, gap)
	}
	v.worsen(s, gap.Reason)
}

// include adds the checks of another verdict. Tasks share copies, so it leaves out repeated gaps.
func (v *Verdict) include(other *Verdict) {
	for _, gap := range other.Missing {
		if !slices.ContainsFunc(v.Missing, func(g Gap) bool { return g.Reason == gap.Reason }) {
			v.Missing = append(v.Missing, gap)
		}
	}
	v.worsen(other.Status, other.Reason)
}

func (v *Verdict) worsen(s ProtectionStatus, reason string) {
	if v.Status == "" || s.Rank() < v.Status.Rank() {
		v.Status, v.Reason = s, reason
	}
}

// whyNoBackup judges a task without a backup that can be restored.
func (e *evaluator) whyNoBackup(t *JudgedTask) (ProtectionStatus, string) {
	name, last := t.Name, e.Last.Backups[t.Task.ID]
	switch {
	case t.future != nil:
		return AtRisk, describeFuture(t)
	case t.stored != nil && t.stored.Disputed:
		return Unprotected, fmt.Sprintf("%s has no usable backup, and the newest may be from a clone.", name)
	case t.stored != nil && e.View.StrandedOn(t.stored) != "":
		return Unprotected, fmt.Sprintf("No backup of %s can be restored until %s is back.",
			name, e.View.NodeName(e.View.StrandedOn(t.stored)))
	case t.stored != nil && e.hasOffSiteBackup(t):
		return Unprotected, fmt.Sprintf("Only removable disks have backups of %s.", name)
	case t.stored != nil:
		return Unprotected, fmt.Sprintf("All backups of %s are lost or damaged.", name)
	case e.Last.Succeeded[TaskResults{Client: t.Task.Client, ID: t.Task.ID}] != 0:
		return Unprotected, fmt.Sprintf("All backups of %s were deleted.", name)
	}

	var failedAt table.Time
	if last != nil && last.Status == fsm.Failed {
		failedAt = last.FinishedAt
	}

	return e.checkFirstBackup(t, failedAt, e.View.HasOwnBackup(t.Task.Client))
}

func (e *evaluator) hasOffSiteBackup(t *JudgedTask) bool {
	for b := range e.View.Backups.By("good", t.Task.ID) {
		if e.View.Condition(b).IsLastResort() {
			return true
		}
	}

	return false
}

// checkFirstBackup judges a task that still owes its first backup. failedAt is 0 unless the last attempt failed.
func (e *evaluator) checkFirstBackup(
	t *JudgedTask,
	failedAt table.Time,
	clientHasBackup bool,
) (ProtectionStatus, string) {
	name := t.Name
	switch {
	case t.futureAt != 0:
		return AtRisk, describeFuture(t)
	case t.Stopped != "":
		return Unprotected, fmt.Sprintf("%s has no backup yet, and %s.", name, t.Stopped)
	case t.TooOldAt == 0 && failedAt == 0:
		return Unprotected, name + " has no backup yet, and no schedule starts it."
	case t.TooOldAt != 0 && t.TooOldAt <= e.now && t.firstCopy == nil:
		return Unprotected, fmt.Sprintf("%s has no backup that can be restored. One was due by %s.",
			name, formatTime(t.TooOldAt))
	case failedAt != 0:
		return Unprotected, fmt.Sprintf("%s has no backup yet: the last attempt failed at %s.",
			name, formatTime(failedAt))
	}

	reason := fmt.Sprintf("The first backup of %s is due by %s.", name, formatTime(t.TooOldAt))
	if t.firstCopy != nil {
		reason = fmt.Sprintf("The first copy of %s has been running since %s.", name, formatTime(t.firstCopy.StartedAt))
	}
	if clientHasBackup {
		return AtRisk, reason // the client is not new
	}

	return NewlyAdded, reason
}

func describeFuture(t *JudgedTask) string {
	clocks := "managers' clocks"
	if t.Remote != nil {
		clocks = "server's clock"
	}

	return fmt.Sprintf("The age of a backup of %s is unknown, because it is dated %s; check the %s.",
		t.Name, formatTime(t.futureAt), clocks)
}

func (e *evaluator) checkAccepted(t *JudgedTask) (ProtectionStatus, string) {
	b := t.restorable
	var problem string

	switch _, open := e.View.OmissionsOf(b).Split(); {
	case b.IsUnderAttack():
		return AtRisk, fmt.Sprintf("The newest backup of %s is suspicious: %s. To bring the files back, run %s.",
			t.Name, b.Anomaly, restoreEncrypted)
	case b.Anomaly != "":
		problem = "is suspicious: " + b.Anomaly
	case len(open) > 0:
		problem = "lacks " + open.String()
		if !slices.ContainsFunc(open, isUnread) {
			problem += " (bcm alert list says how to mend that)"
		}
	default:
		return Protected, ""
	}

	return AtRisk, fmt.Sprintf("The newest backup of %s %s. If that is right, run bcm backup accept %s.",
		t.Name, problem, b.ID)
}

func (*evaluator) checkLog(t *JudgedTask) (ProtectionStatus, string) {
	if t.Task.LogGap == "" {
		return Protected, ""
	}

	return AtRisk, fmt.Sprintf("The log of %s has a gap: %s. To accept that, run bcm backup accept %s.",
		t.Name, t.Task.LogGap, t.restorable.ID)
}

func (*evaluator) checkSource(t *JudgedTask) (ProtectionStatus, string) {
	if risk := fsm.ValueOf(t.restorable.Cursor).Risk; risk != "" {
		return AtRisk, fmt.Sprintf("The newest backup of %s reports that %s.", t.Name, risk)
	}
	return Protected, ""
}

func (e *evaluator) checkRecent(t *JudgedTask) (ProtectionStatus, string) {
	if t.goodAt == 0 {
		return AtRisk, fmt.Sprintf("%s has only suspicious backups.", t.Name)
	}
	if t.TooOldAt == 0 || e.now < t.TooOldAt { // checkScheduled reports a missing limit
		return Protected, ""
	}

	reason := fmt.Sprintf("The newest good backup of %s is from %s. A newer one was due by %s.",
		t.Name, formatTime(t.goodAt), formatTime(t.TooOldAt))
	switch {
	case t.restorable != nil && e.isYoung(t, t.restorable.FinishedAt):
		return AtRisk, reason // the suspicious one may be right
	case t.firstCopy != nil:
		return AtRisk, reason + " Its log is broken, and a new copy is being made."
	case t.futureAt != 0:
		reason += " " + describeFuture(t)
	case t.Stopped != "":
		reason += " None starts, because " + t.Stopped + "."
	}

	return Overdue, reason
}

// checkIntact looks for damage in the whole repository, because its backups share their data.
func (e *evaluator) checkIntact(t *JudgedTask) (ProtectionStatus, string) {
	b := t.restorable
	r, ok := e.View.Repositories.Get(b.Repository)
	if !ok {
		return Unprotected, "The repository of " + t.Name + " is unknown."
	}

	last := e.Last.Backups[t.Task.ID]
	switch {
	case t.stored != b && e.View.StrandedOn(t.stored) != "":
		return AtRisk, fmt.Sprintf("The newest backup of %s can't be restored until %s is back.",
			t.Name, e.View.NodeName(e.View.StrandedOn(t.stored)))
	case t.stored != b && e.View.Condition(t.stored).IsLastResort():
		return AtRisk, fmt.Sprintf("The newest backup of %s is only on a removable disk.", t.Name)
	case t.stored != b && !t.stored.Disputed:
		return AtRisk, fmt.Sprintf("The newest backup of %s is lost or damaged. The one from %s is left.",
			t.Name, formatTime(b.FinishedAt))
	case e.damage[r.ID] != nil:
		j := e.damage[r.ID]
		return AtRisk, fmt.Sprintf("Its repository was found damaged at %s; see bcm job show %s.",
			formatTime(j.FinishedAt), j.ID)
	case last != nil && last.Repository == r.ID && last.FinishedAt > r.VerifiedAt && last.FoundDamage():
		return AtRisk, fmt.Sprintf("The last backup of %s found its repository damaged; see bcm backup show %s.",
			t.Name, last.ID)
	case r.VolumeLostAt > max(b.FinishedAt, b.ProvedAt, r.VerifiedAt):
		return AtRisk, "A volume of its repository may have lost data, and no verification has passed since."
	case t.copies.damage != "" && t.copies.provedDespiteLoss:
		return AtRisk, "Its newest backup is whole, but older ones may not be, because " + t.copies.damage + "."
	case t.copies.damage != "":
		return AtRisk, "A restore may fail, because " + t.copies.damage + "."
	}

	return Protected, ""
}

func (e *evaluator) checkDrill(t *JudgedTask) (ProtectionStatus, string) {
	drill := e.Last.Drills[TaskResults{Client: t.Task.Client, ID: t.Task.ID}]
	if drill == nil || drill.Status != fsm.Failed { // drills are optional
		return Protected, ""
	}

	return AtRisk, "The last restore drill of " + t.Name + " failed."
}

func (e *evaluator) checkProof(t *JudgedTask) (ProtectionStatus, string) {
	if t.Newest == nil || t.proved == t.Newest { // checkRecent judges that one
		return Protected, ""
	}
	if t.proved != nil && t.Newest.UndeletedAt == 0 && e.isYoung(t, t.proved.FinishedAt) {
		return Protected, ""
	}

	return AtRisk, fmt.Sprintf("No node has seen that the storage has all data of the newest backup of %s; "+
		"run bcm backup verify %s.", t.Name, t.Newest.ID)
}

func (e *evaluator) checkScheduled(t *JudgedTask) (ProtectionStatus, string) {
	switch {
	case t.Stopped != "":
		return Unscheduled, fmt.Sprintf("Nothing starts %s, because %s.", t.Name, t.Stopped)
	case t.TooOldAt == 0:
		return Unscheduled, "No schedule starts " + t.Name + "."
	}

	return Protected, ""
}
