package health

import (
	"fmt"
	"strings"

	"bcm/api/alerttype"
	"bcm/api/model"
	"bcm/fsm"
	"bcm/fsm/sesamsync"
	"bcm/fsm/table"
)

// checkConflicts reports all namesakes, and all objects in which standalone servers differ, in one alert.
// [collector.checkDrift] reports the other conflicts.
func (a *collector) checkConflicts() {
	var objects, servers []string
	for _, c := range sesamsync.SyncConflicts(a.View.Tables) {
		for _, s := range c.Sides {
			row := &fsm.RemoteObject{Server: s.Origin, Kind: c.Kind, Observed: fsm.Observed{Name: c.Name}}
			if s.Origin != fsm.OriginCluster && (s.Held == fsm.HeldUnpaired || !s.HasDrifted) && a.Sees(row) {
				objects = append(objects, kindAndName(c.Kind, c.Name))
				servers = append(servers, a.View.NodeName(s.Origin))
			}
		}
	}
	if objects = table.SortedSet(objects); len(objects) == 0 {
		return
	}

	a.add(problem{
		severity: warning,
		kind:     alerttype.SyncConflict,
		impact:   ImpactOther,
		object:   model.Object{Kind: "cluster", ID: string(a.View.Setting(fsm.ClusterID))},
		harm: fmt.Sprintf("Changes in the cluster don't reach %s on %s",
			joinNames(objects), joinNames(table.SortedSet(servers))),
		cause:    "The same name is used in several places, and may stand for different people",
		nextStep: "Compare them, and choose one of the decisions that are offered",
		command:  "bcm server sync conflicts",
	})
}

func kindAndName(kind fsm.RemoteKind, name string) string {
	return strings.ReplaceAll(string(kind), "-", " ") + " " + name
}

// maxDoubts bounds each list of the notice. Further names appear as the first are settled.
const maxDoubts = 50

// checkDoubts lists the accounts and external groups that got their pairing from an equal name before an upgrade,
// and the accounts that an upgrade has disabled.
func (a *collector) checkDoubts() {
	var passwords, rights, disabled []string
	for _, l := range a.View.Pairings.Walk("doubted", false, nil) {
		if _, isListed := a.View.Paired(l); !isListed {
			continue
		}

		if l.DoubtPassword && !l.OldPassword {
			passwords = append(passwords, l.Seen.Name+" on "+a.View.NodeName(l.Server))
		}
		if l.DoubtDisabled {
			disabled = append(disabled, l.Seen.Name+" on "+a.View.NodeName(l.Server))
		}
		if l.DoubtRights {
			rights = append(rights, kindAndName(l.Kind, l.Seen.Name))
		}
	}

	var causes, steps []string
	if len(passwords) > 0 {
		causes = append(causes, "These accounts may still have another person's password: "+listDoubts(passwords))
		steps = append(steps, `If an account is the user's, replace its password with "bcm server sync resolve user `+
			`NAME --link SERVER". If not, use --local SERVER, and check its groups on the server`)
	}
	if len(rights) > 0 {
		causes = append(causes, "These may have their rights from an import: "+listDoubts(rights))
		steps = append(steps, `Correct rights with "bcm user update NAME --group GROUP" or "bcm group update GROUP `+
			`--external NAME"`)
	}

	harm := "A take-over by an earlier version may have given some people too much access"
	if len(causes) == 0 {
		harm = "The upgrade disables some accounts on SEP sesam servers"
	}
	if len(disabled) > 0 {
		causes = append(causes, "These accounts are disabled, because they have no group there: "+listDoubts(disabled))
		steps = append(steps, `If somebody needs one, give her a group with "bcm user update NAME --group GROUP"`)
	}
	if len(causes) == 0 {
		return
	}

	a.add(problem{
		severity: notice,
		kind:     alerttype.SyncReview,
		impact:   ImpactOther,
		object:   model.Object{Kind: "cluster", ID: string(a.View.Setting(fsm.ClusterID))},
		harm:     harm,
		cause:    strings.Join(causes, ". "),
		nextStep: strings.Join(steps, ". ") + ". Accept the correct ones, each after a --dry-run",
		command:  "bcm server sync resolve KIND NAME --take cluster",
	})
}

func listDoubts(names []string) string {
	if names = table.SortedSet(names); len(names) > maxDoubts {
		names = append(names[:maxDoubts], fmt.Sprint(len(names)-maxDoubts, " more"))
	}
	return strings.Join(names, ", ")
}
