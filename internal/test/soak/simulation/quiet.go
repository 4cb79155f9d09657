package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/world"
)

// explanation reports whether the model has a reason for an alert.
type explanation func(*Simulation, shownAlert) bool

// Groups of steps, by their effect.
const (
	fullDisks = "disk-full other-program new-disk no-healing "
	sickDisks = fullDisks + "read-only disk-hangs "
	outages   = "kill shut-down freeze unplug cut clock not-mounted " + sickDisks
	buckets   = "bucket bucket-full "
	drains    = "drain damaged-drain retire "
	moves     = "move copies balance big-server lose-machine bucket-full on-disks "
	deletions = "delete empty-bin stored-again " // the second deletes a backup if the bin is empty
	shares    = "share-hangs share-gone share-fails unreadable path-gone mount-hangs "
	lostDisks = "older-image image-twice clone replace lose-machine new-disk "
	shortages = "no-room full-copy small-branch primary-dies "

	serverSteps = "server server-dies "

	// A storage that counts as online refuses jobs after these steps.
	refusals = sickDisks + buckets + lostDisks + "cut clock time-server "

	// Runs fail or are late after these steps, whichever client they belong to.
	disruptions = outages + buckets + lostDisks + shortages + "time-server lose-managers older-managers damaged-prune "
)

// explanations has the possible reasons for kinds of alerts. No step explains any other kind.
var explanations = map[string][]explanation{
	"node_offline":         {onObject(outages + serverSteps), onBucket, lacksMonitor},
	"node_degraded":        {onObject(sickDisks + "cut clock"), onBucket},
	"link_broken":          {managerIsCutOff},
	"node_clock":           {onObject("clock")},
	"node_copied":          {after("clone cloned-host older-image image-twice")},
	"storage_disk_missing": {onObject("not-mounted")},
	"storage_unreachable":  {onObject("cut no-healing clock disk-hangs"), onBucket},

	"storage_nearly_full storage_inodes_low": {onObject(fullDisks), onBucket},
	"storage_fills_up":                       {after(shortages + fullDisks + "small-disks bucket-full")},
	"manager_disk_full manager_disk_low":     {onObject(sickDisks)},
	"no_leader no_failure_tolerance":         {onManager},
	"certificate_ends certificate_ended":     {onObject("clock " + sickDisks)},
	"clock_ahead clock_unconfirmed":          {after("clock time-server")},

	"bucket_unreachable bucket_check_failed":   {during(buckets), onBucketStorage},
	"bucket_locks_ending bucket_locks_missing": {after(buckets + "clock time-server"), onBucketStorage},
	"bucket_tampered":                          {bucketWasHit},

	"backup_failed backup_overdue": {ofClient(shares + "quota"), after(disruptions + "slow-backup"), damaged, wentBack},
	"backup_overdue":               {after(drains + deletions + "cancel shrink")},
	"files_encrypted":              {after("attack")},
	"backup_odd":                   {ofClient(shares + shortages), after("shrink")},
	"source_missing files_unread":  {ofClient(shares)},
	"data_incomplete":              {lacksAcceptance},
	"client_without_task":          {after("remove-task add-client"), wentBack},
	"client_without_backup":        {after(deletions), damaged, wentBack},
	"quota_full quota_nearly_full": {ofClient("quota")},
	"volume_not_added":             {during(buckets + drains + outages)},
	"run_stalled run_queued":       {during(outages + buckets + drains + "share-hangs mount-hangs"), damaged, wentBack},

	"copy_missing copy_behind copy_failed": {after(disruptions + drains), ofClient("quota"), damaged, wentBack},
	"restore_drill_failed":                 {after(disruptions), damaged, wentBack},
	"maintenance_failing":                  {after(refusals), ofClient("quota"), damaged, wentBack},
	"backups_stranded":                     {onObject(outages), onBucket},
	"copies_on_one_machine":                {lacksMachines},
	"copy_untrimmed copy_unmerged":         {damaged, wentBack},
	"copy_differs repository_key":          {damaged},
	"storage_put_back":                     {after(lostDisks), damaged, wentBack},
	"storage_damaged":                      {holdsDamage},

	"backups_lost backups_damaged backup_unreadable":   {damaged, wentBack},
	"data_moved repository_adopted repository_unknown": {wentBack},
	"state_went_back": {wentBack, ever("older-image lose-managers")},

	"state_copy_failed state_copy_overdue rehearsal_failed rehearsal_overdue": {after(disruptions), wentBack},

	"removable_overdue": {lacksTurn, wentBack},
	"copy_failed":       {carriesDamage},

	"old_copies_kept": {ever(drains + moves + shortages), after(disruptions), wentBack},
	"ca_rotating":     {ever("rotate-ca")},
	"no_state_copies": {lacksPassphrase, wentBack},

	"provider_failing":             {onManager, after("clock time-server")},
	"provider_leavers":             {hasLeaverAndRecovery},
	"sync_failing sync_drift":      {after(serverSteps), onManager, wentBack},
	"sync_passwords sync_conflict": {after(serverSteps + "server-move server-tasks same-name users people"), wentBack},
	"sync_drift":                   {after("people")},

	"backup_failed backup_overdue storage_nearly_full server_backlog server_unread": {ofServer},

	"definitions_lost": {ofServer},
	"move_unfinished":  {afterManagedServer, onManager},

	"move_unfinished client_on_two_servers":                          {namesRemovedTask},
	"definitions_lost move_unfinished client_on_two_servers":         {namesDoubtedClient},
	"client_without_task task_stopped backup_overdue server_backlog": {namesDoubtedClient},
}

// quietTime is how long an alert may outlast its reason. The one about drop-outs stays for ten minutes.
const quietTime = 11 * time.Minute

// judgeQuiet checks that the model explains each alert.
func (s *Simulation) judgeQuiet() error {
	err := await(quietTime, func() error {
		alerts, _ := s.alerts() // without a leader, nothing is promised
		for _, a := range alerts {
			if !s.explains(a) {
				return fmt.Errorf("no fault explains the alert %s of %q: %s", a.Kind, a.Object.Name, a.Text)
			}
			if a.Kind == "no_leader" {
				break // the state can't record that other problems have ended
			}
		}

		return nil
	})
	if err != nil {
		return Quiet.broken("%v", err)
	}

	return nil
}

func (s *Simulation) explains(a shownAlert) bool {
	for kinds, all := range explanations {
		if hasWord(kinds, a.Kind) && slices.ContainsFunc(all, func(e explanation) bool { return e(s, a) }) {
			return true
		}
	}

	return false
}

func hasWord(words, word string) bool { return slices.Contains(strings.Fields(words), word) }

// anyOf reports whether a list has a fault of one of the steps that matches.
func anyOf(all []*fault, steps string, matches func(*fault) bool) bool {
	return slices.ContainsFunc(all, func(f *fault) bool { return hasWord(steps, f.step) && matches(f) })
}

func anywhere(*fault) bool { return true }

// hits reports whether a fault in effect, of one of the steps, is on a matching machine.
func (s *Simulation) hits(steps string, matches func(*world.Machine) bool) bool {
	return anyOf(s.faults, steps, func(f *fault) bool {
		isHit := func(m *world.Machine) bool { // the nodes of a machine share its network and its clock
			return matches(m) || hasWord("unplug cut clock", f.step) && slices.ContainsFunc(s.nodesOn(m.Host), matches)
		}

		return f.machine != nil && isHit(f.machine) || slices.ContainsFunc(f.connection, isHit)
	})
}

// during explains an alert while a fault is in effect.
func during(steps string) explanation {
	return func(s *Simulation, _ shownAlert) bool { return anyOf(s.faults, steps, anywhere) }
}

// onObject explains an alert while a fault is in effect on the node that the alert is about.
func onObject(steps string) explanation {
	return func(s *Simulation, a shownAlert) bool {
		return s.hits(steps, func(m *world.Machine) bool { return m.Name == a.Object.Name })
	}
}

// after explains an alert from a step until the grid has healed.
func after(steps string) explanation {
	return func(s *Simulation, _ shownAlert) bool { return anyOf(s.past[s.healed:], steps, anywhere) }
}

// ever explains an alert by a step whose effect outlasts the healing.
func ever(steps string) explanation {
	return func(s *Simulation, _ shownAlert) bool { return anyOf(s.past, steps, anywhere) }
}

// ofClient is like after, for faults of the client that the alert is about.
func ofClient(steps string) explanation {
	return func(s *Simulation, a shownAlert) bool {
		return anyOf(s.past[s.healed:], steps, func(f *fault) bool { return f.client == s.clientOf(a) })
	}
}

// clientOf returns the client of an alert about a client, a task, a repository or a volume.
func (s *Simulation) clientOf(a shownAlert) string {
	for _, src := range s.sources {
		if strings.HasPrefix(a.Object.Name, src.client) || strings.HasPrefix(a.Object.Name, src.task) {
			return src.client
		}
	}

	return a.Object.Name
}

func onManager(s *Simulation, _ shownAlert) bool { return s.hits(outages, isManager) }

// managerIsCutOff counts a wrong clock too, because it makes a manager refuse the certificates of some others.
func managerIsCutOff(s *Simulation, _ shownAlert) bool { return s.hits("cut clock", isManager) }

func isManager(m *world.Machine) bool { return m.Role == world.Manager }

func onBucket(s *Simulation, a shownAlert) bool {
	return strings.HasPrefix(a.Object.Name, "bucket") && during(buckets)(s, a)
}

func onBucketStorage(s *Simulation, _ shownAlert) bool {
	return s.hits(outages, func(m *world.Machine) bool { return m.InBucket })
}

// lacksMonitor explains an alert about a SEP sesam server, which only managers talk to.
func lacksMonitor(s *Simulation, a shownAlert) bool {
	return strings.HasPrefix(a.Object.Name, "sesam") && onManager(s, a)
}

// lacksMachines explains copies that share the big server while other storages may be unable to take them.
func lacksMachines(s *Simulation, a shownAlert) bool {
	return len(s.nodesOn(bigServer)) > 1 && during(outages+drains)(s, a)
}

func wentBack(s *Simulation, _ shownAlert) bool { return s.wentBack }

// A recovered state may have outdated refresh tokens, so a person must confirm who has left.
func hasLeaverAndRecovery(s *Simulation, _ shownAlert) bool {
	wasRecovered := s.wentBack || anyOf(s.past, "lose-managers", anywhere)
	return len(s.leavers) > 0 && wasRecovered
}

func lacksPassphrase(s *Simulation, _ shownAlert) bool { return s.result.Done["state-copies"] == 0 }

// wasDamaged includes damage from before the last healing, because destroyed backups may still be there.
func (s *Simulation) wasDamaged(matches func(*damage) bool) bool {
	return slices.ContainsFunc(s.damage, matches) || slices.ContainsFunc(s.oldDamage, matches)
}

func damaged(s *Simulation, a shownAlert) bool {
	return s.wasDamaged(func(d *damage) bool { return d.client == s.clientOf(a) })
}

// holdsDamage explains an alert about a storage that was hit, or that has got a damaged repository.
func holdsDamage(s *Simulation, a shownAlert) bool {
	return s.wasDamaged(func(d *damage) bool {
		return d.storage.Name == a.Object.Name || d.unique || strings.Contains(a.Text, d.client)
	})
}

func bucketWasHit(s *Simulation, a shownAlert) bool {
	return s.wasDamaged(func(d *damage) bool { return d.storage.InBucket }) || after("stray-files")(s, a)
}
