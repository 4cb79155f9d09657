package machine

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"bcm/fsm"
	"bcm/fsm/command"
	"bcm/fsm/table"
)

// Logs of the formats 10 to 13 must give the same audit rows as they always did, so these lists never change.

// setting is a value that people can change.
type setting struct {
	name  string
	value any
}

// watchLegacyChanges is [watchChanges] for these formats.
func watchLegacyChanges(tx *fsm.Tx, cmd fsm.Command) (describe func()) {
	read := settingsReader(tx, cmd)
	before := texts(read())

	return func() {
		var changes []string
		after := read()
		for i, text := range texts(after) {
			if i < len(before) && text != before[i] {
				old, now := fsm.Truncate(before[i], maxValueBytes), fsm.Truncate(text, maxValueBytes)
				changes = append(changes, fmt.Sprintf("%s: %s → %s", after[i].name, old, now))
			}
		}

		if len(changes) > 0 {
			tx.Detail = strings.TrimSuffix(strings.Join(changes, "; ")+"; "+tx.Detail, "; ")
		}
	}
}

// settingsReader returns a function that lists the present settings of a command's object.
func settingsReader(tx *fsm.Tx, cmd fsm.Command) func() []setting {
	switch c := cmd.(type) {
	case *command.UpdateTask:
		return rowReader(tx, tx.Tasks, c.ID, taskSettings)
	case *command.UpdateClient:
		return rowReader(tx, tx.Clients, c.ID, clientSettings)
	case *command.UpdateSchedule:
		return rowReader(tx, tx.Schedules, c.ID, scheduleSettings)
	case *command.UpdateRepository:
		return rowReader(tx, tx.Repositories, c.ID, repositorySettings)
	case *command.UpdateNode:
		return rowReader(tx, tx.Nodes, c.ID, nodeSettings)
	case *command.UpdateUser:
		return rowReader(tx, tx.Users, c.ID, userSettings)
	case *command.UpdateGroup:
		return rowReader(tx, tx.Groups, c.ID, groupSettings)
	case *command.PutProvider:
		return rowReader(tx, tx.Providers, c.ID, providerSettings)
	case *command.PutReceiver:
		return rowReader(tx, tx.Receivers, c.ID, receiverSettings)
	case *command.ProtectBackup:
		return rowReader(tx, tx.Backups, c.ID, func(tx *fsm.Tx, b *fsm.Backup) []setting {
			return []setting{{"protection", b.ProtectionReason(tx.At)}}
		})
	case *command.PutACL:
		return func() []setting { return accessSettings(tx, c.Noun, c.Object) }
	case *command.RemoveACL:
		return func() []setting { return accessSettings(tx, c.Noun, c.Object) }
	case *command.ChangeSettings:
		return func() []setting { return clusterSettings(tx) }
	}

	return func() []setting { return nil }
}

func rowReader[T any](tx *fsm.Tx, t table.Table[T], id string, list func(*fsm.Tx, *T) []setting) func() []setting {
	return func() []setting {
		if row, ok := t.Get(id); ok {
			return list(tx, row)
		}
		return nil
	}
}

func texts(settings []setting) (all []string) {
	for _, s := range settings {
		text := fmt.Sprintf("%+v", s.value)
		switch value := s.value.(type) {
		case []string:
			text = strings.Join(value, ", ")
		case map[string]string:
			var pairs []string
			for _, key := range slices.Sorted(maps.Keys(value)) {
				pairs = append(pairs, key+"="+value[key])
			}
			text = strings.Join(pairs, ", ")
		}

		if text == "" || text == "[]" {
			text = "none"
		}
		all = append(all, text)
	}

	return all
}

func namesOf[T any](tx *fsm.Tx, t table.Table[T], ids ...string) (names []string) {
	for _, id := range ids {
		names = append(names, fsm.NameOf(tx.Tombstones, t, id))
	}
	return names
}

// mentionedName returns the name of an object that an access list may hide, and hides the audit row with it.
func mentionedName[T any](tx *fsm.Tx, t table.Table[T], id string) []string {
	o := fsm.ObjectRef{Noun: t.Name(), ID: id}
	_, restricted := tx.ACL(o)
	if restricted && !slices.Contains(tx.Mentions, o) {
		tx.Mentions = append(tx.Mentions, o)
	}

	return namesOf(tx, t, id)
}

func taskSettings(tx *fsm.Tx, t *fsm.Task) []setting {
	var secrets []string
	for _, s := range t.Commands.Secrets {
		secrets = append(secrets, s.Name)
	}

	s := &t.Source
	return []setting{
		{"name", t.Name}, {"retention", t.Retention}, {"enabled", t.Enabled},
		{"schedule", mentionedName(tx, tx.Schedules, t.Schedule)},
		{"paths", s.Paths}, {"as", s.As}, {"exclude", s.Exclude},
		{"one_file_system", s.OneFileSystem}, {"exclude_snapshots", s.ExcludeSnapshots},
		{"command", strings.Join(s.Command, " ")}, {"file", s.Name}, {"shell", s.Shell},
		{"level", t.Level}, {"nodes", namesOf(tx, tx.Nodes, t.Nodes...)}, {"labels", t.Labels},
		{"priority", t.Priority}, {"max_runtime", t.MaxRuntime}, {"max_age", t.MaxAge},
		{"retry", t.Retry}, {"bandwidth", t.Bandwidth}, {"readers", t.Readers}, {"max_reads", t.MaxReads},
		{"pre", strings.Join(t.Pre, " ")}, {"post", strings.Join(t.Post, " ")},
		{"command_timeout", t.HookLimit}, {"command_user", t.Commands.User}, {"secrets", secrets},
	}
}

func clientSettings(_ *fsm.Tx, c *fsm.Client) []setting {
	p := &c.Placement
	return []setting{
		{"name", c.Name}, {"address", c.Address}, {"labels", c.Labels}, {"retired", c.Retired},
		{"copies", c.WantedCopies()}, {"parallel", c.Parallel}, {"spread", p.Spread},
		{"manager sites", p.Managers.Sites}, {"manager labels", p.Managers.Labels},
		{"storage sites", p.Storages.Sites}, {"storage labels", p.Storages.Labels},
	}
}

func scheduleSettings(_ *fsm.Tx, s *fsm.Schedule) []setting {
	return []setting{
		{"name", s.Name}, {"cron", s.Cron}, {"calendar", s.Calendar}, {"zone", s.Zone},
		{"window", s.Window}, {"jitter", s.Jitter}, {"missed", s.Missed},
		{"enabled", s.Enabled}, {"paused", s.Paused}, {"paused_until", s.PausedUntil},
	}
}

func repositorySettings(_ *fsm.Tx, r *fsm.Repository) []setting {
	return []setting{{"name", r.Name}, {"quota", r.Quota}, {"auto_extend", !r.NoAutoExtend}}
}

func nodeSettings(_ *fsm.Tx, n *fsm.Node) []setting {
	return []setting{
		{"name", n.Name}, {"mode", n.Mode}, {"roles", n.Roles},
		{"site", n.Site}, {"labels", n.Labels}, {"parallel", n.Parallel},
	}
}

func userSettings(tx *fsm.Tx, u *fsm.User) []setting {
	return []setting{
		{"name", u.Name}, {"full_name", u.FullName}, {"email", u.Email},
		{"groups", namesOf(tx, tx.Groups, u.Groups...)}, {"enabled", u.Enabled},
		{"provider", namesOf(tx, tx.Providers, u.Provider)}, {"subject", u.Subject},
	}
}

func providerSettings(tx *fsm.Tx, p *fsm.Provider) []setting {
	return []setting{
		{"enabled", p.Enabled}, {"credential", namesOf(tx, tx.Credentials, p.Credential)}, {"urls", p.URLs},
		{"issuer", p.Issuer}, {"client_id", p.ClientID}, {"scopes", p.Scopes},
		{"name_field", p.NameField}, {"groups_claim", p.GroupsClaim},
		{"ca", fmt.Sprintf("%.4x", table.Digest([]byte(p.CA)))},
	}
}

func groupSettings(tx *fsm.Tx, g *fsm.Group) []setting {
	clients, labels := []string{"all"}, map[string]string(nil)
	if set := g.Limit.Clients; set != nil {
		clients, labels = append(namesOf(tx, tx.Clients, set.IDs...), set.OnServers...), set.Labels
		tx.Mentions = []fsm.ObjectRef{{Noun: tx.Clients.Name()}} // only for those who see all clients
	}

	return []setting{
		{"name", g.Name}, {"rights", g.Rights}, {"rank", g.Rank},
		{"external", g.External}, {"description", g.Description}, {"claims", g.Claims},
		{"clients", clients}, {"client_labels", labels}, {"download", !g.Limit.NoDownload},
		{"require_factor", g.RequireFactor},
	}
}

func receiverSettings(_ *fsm.Tx, r *fsm.Receiver) []setting {
	return []setting{
		{"name", r.Name}, {"enabled", r.Enabled}, {"to", r.To}, {"url", r.RedactedURL},
		{"severity", r.Rule.Severity}, {"alerts", r.Rule.Alerts}, {"weekdays", r.Rule.Days},
		{"hours", timeOfDay(r.Rule.From) + "-" + timeOfDay(r.Rule.To)}, {"report_at", timeOfDay(r.Rule.Report)},
		{"monthly_report", r.Rule.Monthly}, {"zone", r.Rule.Zone},
	}
}

func timeOfDay(minute int) string {
	if minute < 0 {
		return ""
	}
	return fmt.Sprintf("%02d:%02d", minute/60, minute%60)
}

func accessSettings(tx *fsm.Tx, noun, ref string) []setting {
	o, _ := tx.NamedObject(noun, ref) // the command refuses an unknown object
	list, ok := tx.ACL(o)
	if !ok {
		return []setting{{"users", "all"}, {"groups", "all"}}
	}

	return []setting{
		{"users", namesOf(tx, tx.Users, list.UserIDs...)}, {"groups", namesOf(tx, tx.Groups, list.GroupIDs...)},
	}
}

func clusterSettings(tx *fsm.Tx) []setting {
	m := tx.Maintenance()
	return []setting{
		{"approval required", tx.ApprovalRule().Required}, {"audit keep", tx.AuditRule().Keep},
		{"renewal percent", tx.RenewalRule().Percent}, {"auto_extend", !m.NoAutoExtend},
		{"prune_every", m.PruneEvery}, {"scrub_every", m.ScrubEvery},
		{"verify_every", m.VerifyEvery}, {"verify_percent", m.VerifyPercent},
		{"drill_every", m.DrillEvery}, {"drill_files", m.DrillFiles},
		{"console urls", tx.Console().URLs},
	}
}
