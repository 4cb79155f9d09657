package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/table"
)

// restoreEncrypted shows a preview and asks, so it is safe advice.
const restoreEncrypted = "bcm restore --encrypted --origin"

// attack is a task whose newest backup is under attack.
type attack struct {
	client string // name
	newest *fsm.Backup
	since  table.Time // the end of the first of these backups
}

// noteAttack collects a task for [collector.reportAttacks] if its newest backup, which may be nil, is under attack.
func (a *collector) noteAttack(newest *fsm.Backup) {
	if newest == nil || !newest.IsUnderAttack() || !a.Sees(newest) {
		return
	}

	found := attack{model.ClientName(a.View, newest.Client), newest, newest.FinishedAt}
	for _, b := range a.View.GoodBackups(newest.Task) {
		if !b.IsUnderAttack() {
			break
		}
		found.since = b.FinishedAt
	}

	a.attacks = append(a.attacks, found)
}

// reportAttacks adds one alert for all clients, because one attack on twenty machines is one event.
func (a *collector) reportAttacks() {
	if len(a.attacks) == 0 {
		return
	}

	slices.SortFunc(a.attacks, func(x, y attack) int {
		return cmp.Or(cmp.Compare(x.since, y.since), strings.Compare(x.client, y.client))
	})

	var clients []string
	isNamed := map[string]bool{}
	for _, one := range a.attacks {
		if !isNamed[one.client] {
			clients, isNamed[one.client] = append(clients, one.client), true
		}
	}

	first := a.attacks[0]
	a.add(problem{
		severity: critical,
		kind:     alerttype.FilesEncrypted,
		impact:   ImpactLost,
		object:   a.clusterObject(),
		since:    first.since,
		spreadAt: a.attacks[len(a.attacks)-1].since,
		harm:     describeAttacked(clients, a.attacks),
		cause: fmt.Sprintf("The first was %s, in its backup of %s: %s",
			first.client, a.formatTime(first.since), describeFindings(first.newest.Screening)),
		nextStep: a.describeGoodBackups() + ". Remove the attacker, then bring the files back",
		command:  restoreEncrypted,
		related:  relatedObject(a.View.Backups.Name(), first.newest.ID, model.TaskName(a.View, first.newest.Task)),
	})
}

func (a *collector) describeGoodBackups() string {
	for _, one := range a.attacks {
		if a.View.GoodBackupBefore(one.newest) == nil {
			return "Client " + one.client + " has no good backup; look for a deleted one with bcm backup undelete"
		}
	}

	return "The good backups are kept"
}

func describeAttacked(clients []string, attacks []attack) string {
	const maxNamed = 10

	names := clients
	if more := len(clients) - maxNamed; more > 0 {
		names = append(slices.Clip(clients[:maxNamed]), fmt.Sprint(more, " more"))
	}

	what := "Backups were rejected for "
	if slices.ContainsFunc(attacks, func(one attack) bool { return one.newest.Screening.LooksEncrypted() }) {
		what = "Files look encrypted on "
	}

	return what + fsm.Plural(len(clients), "client") + ": " + strings.Join(names, ", ")
}

func describeFindings(s *fsm.Screening) string {
	const maxNamed = 3

	if !s.LooksEncrypted() {
		return s.Anomalies()[0]
	}

	texts := []string{s.DescribeEncrypted()}
	for i := 1; i < min(len(s.Examples), maxNamed); i++ {
		texts = append(texts, s.Examples[i].String())
	}

	return joinNames(texts)
}
