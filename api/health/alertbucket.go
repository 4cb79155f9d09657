package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/internal/advice"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// Commands for next steps.
const (
	checkCommand        = "bcm agent --check --config /etc/bcm/agent.yaml"
	storageTokenCommand = "bcm token create --roles " + fsm.RoleStorage
)

// checkBuckets reports the problems of all buckets. Alerts about locks and tampering don't depend
// on the storage: they also come while it is dead, removed or in maintenance.
func (a *collector) checkBuckets() {
	spans := newRetentionSpans(a.View, a.Now)
	for b := range a.View.Buckets.All() {
		owner, exists := a.View.Nodes.Get(b.Owner)
		abandoned := !exists && a.View.RepositoryWithDataOn(b.Owner) == nil
		if b.Owner == "" || abandoned {
			continue
		}

		a.checkTampering(b)
		a.checkWeakening(b)
		a.checkLockEnd(b, owner)
		a.checkMinimumDuration(b, spans)

		switch {
		case !exists:
			a.reportMissingStorage(b)
		case owner.Up() && owner.Mode != fsm.Maintenance:
			a.checkBucketReport(b, owner)
		}
	}
}

// bucketCommand returns the command line that applies a verb to a bucket.
func (a *collector) bucketCommand(verb string, b *fsm.Bucket) string {
	return "bcm storage bucket " + verb + " " + advice.Quote(UniqueBucketName(a.View, b))
}

// checkBucketReport reports the problems that a running storage has with its bucket.
func (a *collector) checkBucketReport(b *fsm.Bucket, owner *fsm.Node) {
	r := &b.Report
	if r.Outage.Since != 0 {
		a.add(problem{
			severity: critical,
			kind:     alerttype.BucketUnreachable,
			impact:   ImpactAtRisk,
			object:   bucketObject(b),
			since:    r.Outage.Since,
			outage:   true,
			harm:     fmt.Sprintf("%s can't store or read backups: bucket %s is unavailable", owner.Name, b.Name),
			cause:    capitalise(r.Outage.Reason),
			nextStep: "Check the network, the provider and the keys. If the bucket was deleted, create it again, " +
				"and other copies refill it. Try the bucket on " + owner.Name,
			command: checkCommand,
		})

		return
	}

	if len(r.Check.Problems) > 0 {
		var causes []string
		for _, text := range r.Check.Problems {
			causes = append(causes, sentence(capitalise(text)))
		}

		a.add(problem{
			severity: critical,
			kind:     alerttype.BucketCheckFailed,
			impact:   ImpactAtRisk,
			object:   bucketObject(b),
			harm:     fmt.Sprintf("Bucket %s has failed a check, so its backups may fail or be unsafe", b.Name),
			cause:    strings.Join(causes, " "),
			nextStep: "Fix the cause. The storage repeats the check within five minutes. Try it on " + owner.Name,
			command:  checkCommand,
		})
	}

	if r.Locks.Mode != fsm.NoLock && r.Locks.Unlocked > 0 {
		a.add(problem{
			severity: warning,
			kind:     alerttype.BucketLocksMissing,
			impact:   ImpactAtRisk,
			object:   bucketObject(b),
			harm:     fmt.Sprintf("Some backups in bucket %s are not protected against deletion", b.Name),
			cause:    withReason("Locks are missing on "+fsm.Plural(r.Locks.Unlocked, "blob"), r.Locks.Failure),
			nextStep: "The storage sets them by itself. If that fails, try the bucket on " + owner.Name,
			command:  checkCommand,
		})
	}
}

// checkLockEnd reports locks that should have been renewed long ago. owner is nil if it was removed.
func (a *collector) checkLockEnd(b *fsm.Bucket, owner *fsm.Node) {
	if !locksEndSoon(b, a.Now) {
		return
	}

	locks, name := b.ExpectedLocks(), BucketOwnerName(a.View, b)
	end := a.formatTime(locks.FirstEnd)
	p := problem{
		severity: warning,
		kind:     alerttype.BucketLocksEnding,
		impact:   ImpactAtRisk,
		object:   bucketObject(b),
		since:    lockWarningTime(b),
		harm:     fmt.Sprintf("Backups in bucket %s lose their protection against deletion at %s", b.Name, end),
	}

	if locks.FirstEnd <= table.At(a.Now) {
		p.severity = critical
		p.harm = fmt.Sprintf("Backups in bucket %s lost their protection against deletion at %s", b.Name, end)
	}

	switch {
	case b.Report.Locks.Mode == fsm.NoLock:
		p.cause = "Nobody renews their locks, because the configuration of " + name + " no longer has lock"
		p.nextStep = "Set lock and lock_for again and restart it. If you want no locks, acknowledge the change"
		p.command = a.bucketCommand("acknowledge", b)
	case owner == nil:
		p.cause = "Nobody renews their locks, because " + name + " was removed"
		p.nextStep = "Start an empty storage with the same configuration. Create a token for it"
		p.command = storageTokenCommand
	case !owner.Up():
		p.cause = "Nobody renews their locks, because " + name + " is not online"
		p.nextStep = "Start its agent. If the machine is lost, start an empty one with the same name and configuration"
	default:
		p.cause = withReason(name+" has not renewed their locks", cmp.Or(b.Report.Outage.Reason, locks.Failure))
		p.nextStep = "Check that its keys have the right s3:PutObjectRetention. Try the bucket on " + name
		p.command = checkCommand
	}

	a.add(p)
}

// checkWeakening reports locks that were removed or shortened in the configuration of a storage.
func (a *collector) checkWeakening(b *fsm.Bucket) {
	if b.Weakened.At == 0 {
		return
	}

	a.add(problem{
		severity: critical,
		kind:     alerttype.BucketLocksWeakened,
		impact:   ImpactAtRisk,
		object:   bucketObject(b),
		since:    b.Weakened.At,
		harm:     fmt.Sprintf("Backups in bucket %s are less protected against deletion than before", b.Name),
		cause:    "In the configuration of " + BucketOwnerName(a.View, b) + ", " + b.WeakeningText(),
		nextStep: "Put lock and lock_for back and restart the storage. If the change is intended, acknowledge it",
		command:  a.bucketCommand("acknowledge", b),
	})
}

// checkTampering reports changes in a bucket that its storage didn't make.
func (a *collector) checkTampering(b *fsm.Bucket) {
	if !b.IsTamperedWith() {
		return
	}

	t := &b.Report.Tampering
	a.add(problem{
		severity: critical,
		kind:     alerttype.BucketTampered,
		impact:   ImpactAtRisk,
		object:   bucketObject(b),
		since:    t.LastSeen,
		harm:     fmt.Sprintf("Somebody may be trying to destroy the backups in bucket %s", b.Name),
		cause: fmt.Sprintf("%s has found changes that it didn't make in %s",
			BucketOwnerName(a.View, b), fsm.Plural(t.Objects, "object")),
		nextStep: "Replace the bucket's keys and verify its repositories. Lost data is repaired from other copies; " +
			"if a repository stays unreadable, start a new one with bcm client update NAME --new-repository. " +
			"Then acknowledge the changes. List them",
		command: a.bucketCommand("show", b),
	})
}

// reportMissingStorage reports a bucket with backups whose storage was removed.
func (a *collector) reportMissingStorage(b *fsm.Bucket) {
	p := problem{
		severity: warning,
		kind:     alerttype.BucketWithoutStorage,
		impact:   ImpactAtRisk,
		object:   bucketObject(b),
		harm:     fmt.Sprintf("The backups in bucket %s can't be restored or continued", b.Name),
		cause:    "Its storage " + BucketOwnerName(a.View, b) + " was removed. The data is still in the bucket",
		nextStep: "Start an empty storage with the same configuration. Only if the bucket is lost too, give it up " +
			"with " + a.bucketCommand("remove", b) + ". Create a token for the storage",
		command: storageTokenCommand,
	}
	if b.Removed != nil {
		p.since = b.Removed.LastSeen
	}

	for r := range a.View.Repositories.By("storage", b.Owner) {
		if r.HasData && r.Primary() == b.Owner {
			p.severity = critical
		}
	}

	a.add(p)
}

// checkBucketOwner reports a running storage that may not use its bucket.
func (a *collector) checkBucketOwner(n *fsm.Node, node model.Object) {
	if !n.InBucket() || n.Bucket.Owner || !n.Up() || !n.Has(fsm.RoleStorage) {
		return
	}

	b, known := a.View.Buckets.Get(n.Bucket.StoreID)
	if !known || !a.View.Nodes.Has(b.Owner) {
		return // the leader is about to elect it
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.BucketNotOwned,
		impact:   ImpactOther,
		object:   node,
		related:  new(bucketObject(b)),
		harm:     n.Name + " stores no backups",
		cause: fmt.Sprintf("Bucket %s belongs to %s, and only one storage at a time may use a bucket and prefix",
			b.Name, BucketOwnerName(a.View, b)),
		nextStep: "Give it a prefix of its own. To keep it as a standby that takes over when the owner fails, " +
			"silence this alert",
	})
}

// checkMinimumDuration points out tasks that delete their backups while the provider still charges
// for them.
func (a *collector) checkMinimumDuration(b *fsm.Bucket, spans *RetentionSpans) {
	minimum := MinimumDuration(&b.Report)
	if minimum == 0 || !a.Access.May(fsm.DataRead) {
		return
	}

	var names []string
	for r := range a.View.Repositories.By("storage", b.Owner) {
		for c := range a.View.Clients.By("repository", a.View.WholeRepository(r.ID)) {
			for t := range a.View.Tasks.By("client", c.ID) {
				if spans.IsShorter(t, minimum) && a.Sees(r) && a.Sees(t) {
					names = append(names, t.Name)
				}
			}
		}
	}

	if len(names) == 0 {
		return
	}

	slices.Sort(names)
	names = slices.Compact(names)
	days := int64((minimum + 24*time.Hour - 1) / (24 * time.Hour))

	a.add(problem{
		severity: notice,
		kind:     alerttype.BucketRetentionShort,
		impact:   ImpactOther,
		object:   bucketObject(b),
		harm:     fmt.Sprintf("You pay for backups in bucket %s after they are deleted", b.Name),
		cause: fmt.Sprintf("The provider charges each object for at least %s, and the retention of task %s is shorter",
			fsm.Plural(days, "day"), joinNames(names)),
		nextStep: "Keep the backups for that long, which costs little more",
		command:  fmt.Sprintf("bcm task update %s --keep-daily %d", advice.Quote(names[0]), days),
	})
}
