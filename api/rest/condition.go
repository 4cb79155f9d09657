package rest

import (
	"cmp"
	"fmt"
	"slices"

	"bcm/fsm"
	"bcm/fsm/table"
)

// noticeHeader has a sentence for the user about a request that has succeeded. It may occur several times.
const noticeHeader = "Bcm-Notice"

// UsableParam lets a route of [Route.ForAnyBackup] choose like the others.
var UsableParam = Param{
	Name:    "usable",
	Kind:    "boolean",
	Summary: "Let the name of a task mean its newest usable backup, as in a restore",
}

func (c *Call) asksForUsable() bool {
	usable, _ := c.BoolParam(UsableParam.Name) // the handler refuses other values
	return usable
}

func compareCreation(a, b *fsm.Backup) int {
	return cmp.Or(cmp.Compare(a.CreatedAt, b.CreatedAt), cmp.Compare(a.ID, b.ID))
}

// NewestUsable returns the newest usable one of some stored backups, else the newest on a removable disk, or nil. It
// tells the user about newer ones.
func (c *Call) NewestUsable(stored []*fsm.Backup) *fsm.Backup {
	all := len(stored)
	isHidden := func(b *fsm.Backup) bool { return !c.Sees(b) }
	stored = slices.DeleteFunc(slices.Clone(stored), isHidden)
	if len(stored) < all {
		c.Notice("some backups are hidden from you, so there may be a newer one; an administrator can tell")
	}

	slices.SortFunc(stored, func(a, b *fsm.Backup) int { return compareCreation(b, a) })
	i := slices.IndexFunc(stored, func(b *fsm.Backup) bool { return c.View.Condition(b).Usable })
	if i < 0 {
		i = slices.IndexFunc(stored, func(b *fsm.Backup) bool { return c.View.Condition(b).IsLastResort() })
	}
	if i < 0 {
		return nil
	}

	for _, other := range stored[i+1:] { // the copy of a database may have ended after later backups of its log
		goesFurther := other.Part == fsm.CopyPart && other.FinishedAt > stored[i].CreatedAt &&
			other.Covers().To > stored[i].Covers().To
		if goesFurther && c.View.Condition(other).Usable {
			stored[i] = other
		}
	}

	if i > 0 {
		c.Notice(fmt.Sprintf("using backup %s from %s, and passing over %s; %s",
			stored[i].ID, stored[i].Date(), fsm.Plural(i, "newer backup"), c.describeBackup(stored[0])))
	}

	c.WarnIfNotNewest(stored[i])
	return stored[i]
}

// WarnIfNotNewest tells the user if a recovered grid may still find later backups than its newest one.
func (c *Call) WarnIfNotNewest(b *fsm.Backup) {
	if c.View.MayHaveUnknownSuccessor(b, table.At(c.Now())) {
		c.Notice("the newest backups may be missing: the grid was recovered, and still looks for them")
	}
}

// warnAboutBackup tells a user who reads the files of a backup what is wrong with it.
func (c *Call) warnAboutBackup(id string) {
	b, ok := c.View.Backups.Get(id)
	if !ok || !c.Sees(b) {
		return
	}

	condition := c.View.Condition(b)
	if len(condition.Warnings()) > 0 {
		c.Notice(c.describeBackup(b) + "; see bcm backup show " + id)
	}
	if condition.Usable {
		c.warnIfOutOfReach(b)
	}
}

// warnIfOutOfReach offers an older backup if no available storage has the wanted one. The request keeps its backup,
// because the storage may only be restarting.
func (c *Call) warnIfOutOfReach(b *fsm.Backup) {
	storage := c.View.AwaitedStorage(b)
	if storage == "" {
		return
	}

	older := c.View.ReadableBefore(b)
	if older != nil && c.Sees(older) {
		c.Notice(fmt.Sprintf("backup %s is only on %s, which is not available; backup %s from %s can be read now",
			b.ID, c.View.NodeName(storage), older.ID, older.Date()))
	}
}

// WarnIfUnusable tells the user that a search result comes from an unusable backup. It names only the first few,
// because proxies limit the size of headers.
func (c *Call) WarnIfUnusable(id string) {
	const maxNamed = 5

	switch b, ok := c.View.Backups.Get(id); {
	case !ok || c.View.Condition(b).Usable:
	case len(c.Writer.Header().Values(noticeHeader)) < maxNamed:
		c.warnAboutBackup(id)
	default:
		c.Notice("more of these backups may be unusable; see bcm backup list")
	}
}

func (c *Call) describeBackup(b *fsm.Backup) string {
	return "backup " + b.ID + " " + c.View.Condition(b).Text()
}

// Notice adds a sentence for the user to an answer.
func (c *Call) Notice(text string) {
	if h := c.Writer.Header(); !slices.Contains(h.Values(noticeHeader), text) {
		h.Add(noticeHeader, text)
	}
}
