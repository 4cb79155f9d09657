package simulation

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"bcm/internal/test/soak/choice"
	"bcm/internal/test/soak/world"
)

const (
	mebibyte = 1 << 20

	// largeFile is the new data of each backup that is meant to fill a disk.
	largeFile = mebibyte
	// smallDisk has room for a few such backups.
	smallDisk = world.Reserve + 7*largeFile
)

// shrinkDisks gives the disks unequal sizes, which still suffice.
func shrinkDisks(s *Simulation, r *choice.Source) (err error) {
	if len(s.faults) > 0 {
		return errUnhealthy
	}

	for _, m := range s.disks() {
		size := choice.Of[int64](r, "mib", 128, 256, 512, 1024) * mebibyte
		err = errors.Join(err, m.RestartAfter(func() error { return m.SetDiskSpace(size) }))
	}

	return errors.Join(err, s.awaitStart())
}

// runOtherProgram fills a storage's disk: to the last byte, into its reserve, or so that a few packs still fit.
func runOtherProgram(s *Simulation, r *choice.Source) (fault, error) {
	m := pickOne(r, "disk", s.disks())
	if s.hasFault(func(other *world.Machine) bool { return other == m }) {
		return fault{}, errUnhealthy
	}

	s.note("on %s", m.Name)
	repair, err := fillDisk(m, choice.Among(r, "left", []choice.Option[int64]{
		{Name: "nothing", Value: 0},
		{Name: "half-reserve", Value: world.Reserve / 2},
		{Name: "some-packs", Value: world.Reserve + 200_000},
	}))
	return fault{machine: m, repair: repair}, err
}

// pruneAtOnce starts prunes without margins beside a backup, and lets them meet the next steps.
func pruneAtOnce(s *Simulation, r *choice.Source) error {
	task, err := pickFrom[named](s, r, "tasks")
	if err != nil {
		return err
	}

	err = s.post("backups", object{"task": task.ID})
	for _, m := range s.disks() {
		s.show("storage", "space", m.Name, "--free", "--no-wait") // it fails for each repository with damage
	}

	return err
}

// shortage is a client that can use only certain disks, so that the grid can't avoid a lack of space.
type shortage struct {
	*Simulation
	choices *choice.Source
	task    named
	source  *source
	pool    []*world.Machine // the first ones have the client's copies, beginning with the primary
	undo    []func() error
}

// withShortage returns a cause that judges a shortage in a healthy grid, and then ends it.
func withShortage(copies int, judge func(*shortage) error) cause {
	return alone(func(s *Simulation, r *choice.Source) (f fault, err error) {
		if len(s.damage) > 0 {
			return f, errDamaged
		}

		err = s.heal()
		task, failure := pickFrom[named](s, r, "tasks")
		if err = errors.Join(err, failure); err != nil {
			return f, err
		}

		c := &shortage{
			Simulation: s,
			choices:    r,
			task:       task,
			source:     s.sources[firstName(task.Name)],
			pool:       s.separateDisks(),
		}
		f.client = c.source.client
		if err = c.confine(copies); err == nil {
			err = judge(c)
		}
		if findingOf(err) != nil {
			return f, err // the log shows the grid as it is
		}

		for _, undo := range slices.Backward(c.undo) {
			err = errors.Join(err, undo())
		}

		return f, errors.Join(err, os.RemoveAll(c.source.path("large")), c.source.addVersion(),
			s.patch("clients/"+task.Client, object{"placement": placement(object{})}))
	})
}

// confine moves the client's copies to the first disks, and allows it no others.
func (c *shortage) confine(copies int) (err error) {
	c.choices.Noise.Shuffle(len(c.pool), func(i, j int) { c.pool[i], c.pool[j] = c.pool[j], c.pool[i] })
	for i, m := range c.pool[:copies] {
		change := object{"copies": i + 1, "stripes": 1, "placement": placement(object{"allowed": "true"})}
		err = errors.Join(err, c.allow(m, ""), c.patch("clients/"+c.task.Client, change))
		time.Sleep(20 * time.Second)
		err = errors.Join(err, await(runLimit, func() error { return c.checkCopies(i + 1) }))
	}

	return err
}

// allow lets the client use a storage, and puts that at a site.
func (c *shortage) allow(m *world.Machine, site string) error {
	set := func(allowed, site string) error {
		labels := object{"machine": m.Name, "judge": "false", "bucket": "false", "allowed": allowed}
		return c.patch("nodes/"+m.Name, object{"labels": labels, "site": site})
	}

	c.undo = append(c.undo, func() error { return set("false", "") })
	return set("true", site)
}

// limit leaves a disk so many free bytes, by [world.Resize] or [world.Occupy], and waits for its report.
func (c *shortage) limit(m *world.Machine, by func(string, int64) (func() error, error), free int64) error {
	c.note("leaving %d bytes on %s", free, m.Name)
	undo, err := by(m.StorageDir, free)
	if err == nil {
		c.undo = append(c.undo, undo)
	}

	time.Sleep(reportTime)
	return err
}

// checkCopies returns an error unless each volume of the client has so many copies, and all are whole.
func (c *shortage) checkCopies(want int) error {
	r, err := c.repositoryOf(c.task.Client)
	for _, v := range append(r.Volumes, r.shownVolume) {
		lacksData := func(one shownCopy) bool { return !hasWord("written whole", one.State) }
		if len(v.Copies) != want || slices.ContainsFunc(v.Copies, lacksData) {
			return errors.Join(err, fmt.Errorf("the copies of %s are %v", r.Name, v.Copies))
		}
	}

	return err
}

// backUpLarge returns an error unless a backup with a new large file reaches so many copies.
func (c *shortage) backUpLarge(copies int) error {
	err := errors.Join(c.source.write(c.choices.Noise, "large", largeFile), c.observe(),
		c.backUpNewData(c.choices, c.source))
	if err != nil {
		return err
	}

	return await(runLimit, func() error { return c.checkCopies(copies) })
}

// fillLastCopy backs up until the disk of a client's last copy is full. The operator then deletes half of these
// backups and follows the alerts, which must let backups succeed again without a new disk.
func fillLastCopy(copies int) cause {
	return withShortage(copies, func(c *shortage) error {
		m, began := c.pool[copies-1], time.Now()
		onHost := c.choices.OneIn(2, "on-host")
		left := int64(world.Reserve)
		if c.choices.OneIn(2, "no-byte-left") {
			left = 0
		}

		err := c.limit(m, world.Resize, smallDisk)
		for i := 0; err == nil && i <= smallDisk/largeFile; i++ {
			err = c.backUpLarge(copies)
		}

		c.note("the backup that doesn't fit: %v", err)
		made := c.goodOnce(func(b *backup) bool { return b.source == c.source && b.goodAt.After(began) })
		if err == nil || findingOf(err) != nil || len(made) < 5 {
			return errors.Join(err, errors.New("the backups have not filled the disk"))
		}

		err = c.limit(m, world.Occupy, left)
		if err = errors.Join(err, c.deleteForGood(made[:len(made)/2+1])); err != nil {
			return err
		}

		return c.judgeRecovery(copies, onHost)
	})
}

func (s *Simulation) deleteForGood(all []*backup) (err error) {
	for _, b := range all {
		err = errors.Join(err, s.deleteBackup(b), s.observe())
		b.emptied = true
		err = errors.Join(err, s.post("bin/empty", object{"backups": []string{b.ID}}), s.observe())
	}

	return err
}

// judgeRecovery waits until a large backup fits again. That may take days, but only an hour if the operator can log
// in to the storage's host.
func (c *shortage) judgeRecovery(copies int, onHost bool) (err error) {
	m, began := c.pool[copies-1], time.Now()
	limit, pause := 10*day, day
	if onHost {
		limit, pause = time.Hour, 10*time.Minute
	}

	c.note("the operator has %v", limit)
	if onHost {
		if err := c.freeOnHost(m); err != nil {
			return err
		}
	}

	err = errors.New("freeing the space has taken all the time")
	for time.Since(began)+pause < limit {
		if f := findingOf(errors.Join(c.followAdvice(false), c.pass(pause))); f != nil {
			return f
		}

		// The source still has the file that didn't fit. More data would use up the space that comes free.
		if err = c.backUpNewData(c.choices, c.source); err == nil {
			err = await(time.Minute, func() error { return c.checkCopies(copies) })
		}
		if err == nil || findingOf(err) != nil {
			return errors.Join(err, c.judgeCopies(), c.judgeBackups())
		}
	}

	return Freed.broken("%s is still full %v after half of its backups were deleted: %v", m.Name, limit, err)
}

// offerSmallBranch switches a secondary copy off for hours. The only other storage is at a site of its own, which
// makes it attractive, but it is too small.
var offerSmallBranch = withShortage(2, func(c *shortage) error {
	r, err := c.repositoryOf(c.task.Client)
	if len(r.Volumes) > 0 {
		return errors.New("a single volume may fit")
	}

	for range 4 {
		err = errors.Join(err, c.backUpLarge(2))
	}

	branch := c.pool[2]
	err = errors.Join(err, c.limit(branch, world.Resize, world.Reserve+3*largeFile), c.allow(branch, "branch"))
	if err != nil {
		return err
	}

	var during []string
	err = c.pool[1].RestartAfter(func() (err error) {
		time.Sleep(noticeTime)
		failure := c.pass(2 * time.Hour)
		during, err = c.storagesOfNewData(c.task.Client)

		return errors.Join(err, failure)
	})
	if err = errors.Join(err, c.awaitStart(), c.pass(6*time.Hour)); err != nil {
		return err
	}

	if err := await(runLimit, func() error { return c.checkCopies(2) }); err != nil {
		return Healed.broken("hours after the return of %s, %v", c.pool[1].Name, err)
	}
	if slices.Contains(during, branch.Name) {
		return Freed.broken("a copy of %s went to %s, where it doesn't fit", c.task.Client, branch.Name)
	}

	return nil
})

// killPrimaryAhead kills a primary that alone has the newest backup. The next one must not wait for its return.
var killPrimaryAhead = withShortage(2, func(c *shortage) error {
	primary := c.pool[0]
	var start func() error
	err := c.pool[1].RestartAfter(func() (err error) {
		if err = c.backUpNewData(c.choices, c.source); err == nil {
			start, err = stopWith((*world.Machine).Kill)(primary)
		}

		return err
	})
	if err != nil {
		return err
	}

	c.undo = append(c.undo, c.awaitStart, start)
	time.Sleep(noticeTime)
	if err := errors.Join(c.allow(c.pool[2], ""), c.pass(2*time.Hour)); err != nil {
		return err
	}

	err = c.backUpNewData(c.choices, c.source)
	if err != nil && findingOf(err) == nil {
		return Healed.broken("two hours after the death of %s, %v", primary.Name, err)
	}

	return err
})
