package simulation

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

func (s *Simulation) alerts() ([]shownAlert, error) {
	var page struct{ Items []shownAlert }
	err := s.get("alerts?consistent=true", &page)

	return page.Items, err
}

var (
	// placeholder matches a word that the reader of a command must replace.
	placeholder = regexp.MustCompile(`\b[A-Z]{4,}\b`)
	// quotedCommand matches a command that an alert suggests if its first advice doesn't help.
	quotedCommand = regexp.MustCompile(`"(bcm [^"]+)"`)
	// lastResort matches the last of them.
	lastResort = regexp.MustCompile(".*" + quotedCommand.String())
	// repairForTheBin matches the advice for deleted data that a damaged backup in the bin may need.
	repairForTheBin = regexp.MustCompile(`in the bin are not whole;[^;]*; run (` + repairCommand + `[\w-]+)`)
)

// followAdvice does what the alerts say. Bad advice is a fault of the product.
func (s *Simulation) followAdvice(lastResorts bool) error {
	if s.reactivateServers(); lastResorts {
		s.retireServerClients()
	}

	alerts, err := s.alerts()
	for _, a := range alerts {
		if !slices.Contains(lastingAlerts, a.Kind) {
			err = errors.Join(err, s.followAlert(a, lastResorts))
		}
	}

	return errors.Join(err, s.addMissingTasks(), s.startAfresh())
}

func (s *Simulation) followAlert(a shownAlert, lastResorts bool) error {
	s.note("alert %s: %s", a.Kind, a.Text)
	namesBackupsToRemove := strings.Contains(a.Text, "bcm backup remove ")
	err := s.mountNamedDisks(a)

	switch {
	case a.Kind == "removable_overdue":
		err = errors.Join(err, s.mountOldestDisk())
	case strings.HasPrefix(a.Command, repairCommand):
		err = errors.Join(err, s.repairRepository(a, lastResorts))
	case a.Kind == "sync_passwords":
		err = errors.Join(err, s.resendPasswords())
	case a.Kind == "sync_conflict" || a.Kind == "sync_drift":
		err = errors.Join(err, s.resolveConflicts())
	case a.Kind == "data_incomplete": // its command would add a task that the model doesn't know
		s.obey(quotedCommand.FindStringSubmatch(a.Text)[1])
	case hasWord("old_copies_kept data_moved", a.Kind) && lastResorts && namesBackupsToRemove:
		return errors.Join(err, s.removeNamedBackups(a))
	case a.Kind == "old_copies_kept" && lastResorts && strings.Contains(a.Text, "empty-bin"):
		s.allowEmptying(func(*backup) bool { return true })
		err = errors.Join(err, s.command("backup", "empty-bin"), s.observe())
		s.settle()
		s.obey(a.Command)
	case strings.HasPrefix(a.Command, "bcm server drain sesam2 "): // it is standalone, so its tasks would run on
	case strings.HasPrefix(a.Command, "bcm task disable ") && s.wantsServerTask(path.Base(a.Command)):
	case a.Kind == "definitions_lost" && strings.Contains(a.Text, deniedClient): // it has no task to bring back
		s.show("client", "update", a.Object.Name+"/"+deniedClient, "--retired")
		s.obey(a.Command)
	case a.Kind == "repository_unknown": // the state is from before a failover
		s.obey(strings.Replace(a.Command, "NAME", a.Object.Name+"-"+a.Object.ID, 1))
	case a.Kind == "bucket_tampered":
		s.show("storage", "bucket", "acknowledge", a.Object.ID)
	default:
		s.obey(a.Command)
	}

	match := lastResort.FindStringSubmatch(a.Text)
	if lastResorts && match != nil && !strings.Contains(match[1], "--new-repository") { // see startAfresh
		s.obey(match[1])
	}

	return err
}

// removeNamedBackups deletes the backups that an alert names, and then runs its command.
func (s *Simulation) removeNamedBackups(a shownAlert) (err error) {
	removal := quotedCommand.FindStringSubmatch(a.Text)[1]
	for id := range strings.FieldsSeq(strings.TrimPrefix(removal, "bcm backup remove ")) {
		err = errors.Join(err, s.discard(id))
	}

	s.obey(a.Command)
	return err
}

// freeOnHost follows the alert about a full storage as somebody who can log in to the storages' hosts.
func (s *Simulation) freeOnHost(m *world.Machine) error {
	alerts, err := s.alerts()
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(alerts, func(a shownAlert) bool { return a.Command == "bcm storage space "+m.Name }) {
		return Spoken.broken("%s is full, but no alert says how to free it: %v", m.Name, alerts)
	}

	out, err := s.freeSpace(m)
	for _, primary := range s.disks() {
		_, places, _ := strings.Cut(out, "after --give-up on ")
		if err != nil && strings.Contains(places, primary.Name) {
			s.show("storage", "space", primary.Name, "--give-up", primary.StorageDir)
			out, err = s.freeSpace(m)
		}
	}

	// A destroyed backup in the bin raises no alert, but it holds back the deleted data of its repository.
	for _, advice := range repairForTheBin.FindAllStringSubmatch(out, -1) {
		if err := s.repairForBin(advice[1]); err != nil {
			return err
		}

		out, err = s.freeSpace(m)
	}

	// Other clients may have a reason to keep their data. The next backup shows whether enough is free.
	if err != nil && !strings.Contains(out, "not all space is free yet") {
		return Freed.broken("freeing %s fails: %v: %s", m.Name, err, out)
	}

	return nil
}

// repairForBin runs a repair, which may remove the destroyed backups of its repository from the bin.
func (s *Simulation) repairForBin(command string) error {
	all, err := list[shownRepository](s, "repositories")
	for _, r := range all {
		if command == repairCommand+r.Name {
			s.allowEmptying(func(b *backup) bool { return b.destroyed && b.repositoryID == r.ID })
			s.obey(command)
		}
	}

	return err
}

func (s *Simulation) freeSpace(m *world.Machine) (string, error) {
	out, err := s.world.RunFor(time.Hour, s.env,
		"storage", "space", m.Name, "--free", "--give-up", m.StorageDir, "--yes")
	s.note("freeing %s: %v\n%s", m.Name, err, out)

	return out, err
}

const repairCommand = "bcm storage repository repair "

// repairRepository follows an alert about a copy. It gives nothing up, except as a last resort.
func (s *Simulation) repairRepository(a shownAlert, lastResort bool) error {
	all, err := list[shownRepository](s, "repositories")
	for _, r := range all {
		if a.Command != repairCommand+r.Name && !placeholder.MatchString(a.Command) {
			continue
		}

		failure := s.repairWithDisks(r)
		if findingOf(failure) != nil {
			return failure
		}
		if failure == nil {
			continue
		}

		err = errors.Join(err, s.giveUpDestroyed())
		if lastResort && err == nil {
			s.rescueUnmerged(a)
			s.show("storage", "repository", "repair", r.ID, "--yes")
		}
	}

	return err
}

// repairWithDisks runs a repair. If that fails and names removable disks, it runs again with each of them.
func (s *Simulation) repairWithDisks(r shownRepository) error {
	repair := func() (string, error) {
		out, err := s.output("storage", "repository", "repair", r.ID)
		s.note("repair of %s: %v\n%s", r.Name, err, out)

		return out, err
	}

	out, err := repair()
	for _, d := range s.removables {
		if err == nil || d.isMounted || !strings.Contains(out, d.Name) {
			continue
		}
		if f := findingOf(s.giveTurn(d)); f != nil {
			return f
		}

		out, err = repair()
	}

	return err
}

// repairAnyRepository starts a repair without a reason, and lets it meet the next steps.
func repairAnyRepository(s *Simulation, r *choice.Source) error {
	repository, err := pickFrom[shownRepository](s, r, "repositories")
	if err != nil {
		return err
	}

	return s.command("storage", "repository", "repair", repository.ID, "--wait=false")
}

// rescueUnmerged restores the backups that only a copy has, before they are given up.
func (s *Simulation) rescueUnmerged(a shownAlert) {
	for _, m := range s.machines(world.Storage) {
		for _, b := range s.kept() {
			concerned := b.unlisted && b.repositoryID == a.Object.ID && strings.Contains(a.Text, "from "+m.Name)
			b.deleted = b.deleted || concerned && s.restore(b, m.Name) == nil
		}
	}
}

// obey runs a command line if it is a complete one of bcm.
func (s *Simulation) obey(line string) {
	args, isOurs := strings.CutPrefix(line, "bcm ")
	if !isOurs || placeholder.MatchString(args) {
		return
	}

	if id, accepts := strings.CutPrefix(args, "backup accept "); accepts {
		_ = s.accept(id) // the alert stays if it fails
		return
	}

	s.show(strings.Fields(args)...)
}

// giveUpDestroyed verifies all repositories, and deletes the backups that faults have destroyed.
func (s *Simulation) giveUpDestroyed() error {
	if len(s.faults) > 0 {
		return errUnhealthy
	}

	repositories, err := list[shownRepository](s, "repositories")

	var damaged []string
	for _, r := range repositories {
		job, _ := s.run("jobs", "repositories/"+r.ID+"/verify", object{"percent": 100}) // fails if it finds damage
		damaged = append(damaged, job.DamagedBackups...)
	}

	shown, failure := list[shownRun](s, "backups")
	if err = errors.Join(err, failure, s.observe()); err != nil {
		return err
	}

	for _, r := range shown {
		b := s.backups[r.ID]
		if b != nil && r.good() && (r.isLost() || slices.Contains(damaged, r.ID)) && s.mayGiveUp(b) {
			err = errors.Join(err, s.discard(r.ID))
		}
	}

	return err
}

// discard deletes a damaged backup, even if it is pinned or on hold.
func (s *Simulation) discard(id string) error {
	if b := s.backups[id]; b != nil {
		b.protection, b.deleted = protection{}, true
	}

	return errors.Join(s.patch("backups/"+id, object{"pinned": false, "hold": object{}}), s.remove("backups/"+id))
}

// mayGiveUp reports whether the operator accepts the loss of a backup that the grid calls damaged. If it only
// shares a blob with destroyed data, it must restore first.
func (s *Simulation) mayGiveUp(b *backup) bool {
	if b.excused || b.deleted || !b.exposed {
		return b.excused || b.deleted
	}

	err := errors.Join(s.emptyJudge(), s.restore(b, ""))
	s.note("rescuing backup %s, which no fault has destroyed: %v", b.ID, err)

	return err == nil
}

func (s *Simulation) addMissingTasks() error {
	tasks, err := list[named](s, "tasks")
	for name, src := range s.sources {
		if err == nil && !slices.ContainsFunc(tasks, func(t named) bool { return firstName(t.Name) == name }) {
			err = s.addTask(src)
		}
	}

	return err
}

// startAfresh gives a client a new repository if its last backup has failed with that advice.
func (s *Simulation) startAfresh() error {
	all, err := list[shownRun](s, "backups")

	seen := map[string]bool{}
	for _, r := range all { // newest first
		if !seen[r.Client] && r.Status == "failed" && strings.Contains(r.Error, "--new-repository") {
			err = errors.Join(err, s.patch("clients/"+r.Client, object{"new_repository": true}))
		}
		seen[r.Client] = seen[r.Client] || r.ended()
	}

	return err
}
