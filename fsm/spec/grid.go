package spec

import (
	"fmt"

	"bcm/fsm"
	"bcm/fsm/calendar"
)

// Node describes a node, which may be a SEP sesam server.
func Node(t *fsm.Tables, n *fsm.Node) Fields {
	all := Fields{
		{"name", n.Name}, {"mode", n.Mode}, {"roles", n.Roles},
		{"site", n.Site}, {"labels", n.Labels}, {"parallel", n.Parallel},
	}

	s, isServer := t.Servers.Get(n.ID)
	if !isServer {
		return all
	}

	entrance := func(e fsm.Entrance) string { return fmt.Sprint(e.Listen, unlessZero(e.To, fmt.Sprint(":", e.To))) }
	account := func(a fsm.GroupAccount) string { return nameOf(t, t.Groups, a.Group) + "=" + a.Account }
	password := func(a fsm.GroupAccount) string { return string(a.Password) }

	return append(all, Fields{
		{"address", s.Address}, {"user", s.Account}, {"password", Secret(s.Password)},
		{"fingerprint", s.Fingerprint}, {"via", nameOf(t, t.Nodes, s.Via)},
		{"trusted_ca", Secret(s.TrustedCA.PEM)}, {"trusted_name", s.TrustedCA.Name}, {"data_port", s.DataPort},
		{"cluster_mode", s.Mode}, {"drift_policy", s.Policy},
		{"passthrough", s.PassThrough}, {"sni", s.SNI}, {"entrances", each(s.Entrances, entrance)},
		{"accounts", each(s.Accounts, account)}, {"passwords of accounts", Secret(Text(each(s.Accounts, password)))},
	}...)
}

// Receiver describes a receiver of notifications.
func Receiver(_ *fsm.Tables, r *fsm.Receiver) Fields {
	rule := &r.Rule
	clock := func(minute int) string { return fmt.Sprintf("%02d:%02d", minute/60, minute%60) }

	return Fields{
		{"name", r.Name}, {"type", r.Type}, {"to", r.To}, {"url", r.RedactedURL}, {"whole url", Secret(r.Sealed)},
		{"severity", rule.Severity}, {"alerts", rule.Alerts},
		{"weekdays", each(rule.Days, func(day int) string { return calendar.Weekdays()[day] })},
		{"hours", unlessZero(rule.From != rule.To, clock(rule.From)+"-"+clock(rule.To))},
		{"report_at", unlessZero(rule.Report >= 0, clock(rule.Report))},
		{"monthly_report", rule.Monthly}, {"zone", rule.Zone}, {"enabled", r.Enabled},
	}
}

// MailServer describes the server that sends e-mails.
func MailServer(t *fsm.Tables) Fields {
	m, _ := t.MailServer()
	return Fields{
		{"address", m.Address}, {"security", m.Security}, {"user", m.User},
		{"password", Secret(m.Sealed)}, {"from", m.From}, {"ca", fingerprint(string(m.CA))},
	}
}

// StateCopies describes how the state is copied to storages.
func StateCopies(t *fsm.Tables) Fields {
	s := t.StateCopies()
	return Fields{
		{"key", Secret(fsm.ValueOf(s.Key).Identity)}, {"every", s.Every},
		{"keep_last", s.KeepLast}, {"keep_daily", s.KeepDaily}, {"rehearse_every", s.RehearseEvery},
	}
}

// Settings describes the settings of the cluster.
func Settings(t *fsm.Tables) Fields {
	m := t.Maintenance()
	return Fields{
		{"maintenance", Fields{
			{"prune_every", m.PruneEvery}, {"verify_every", m.VerifyEvery}, {"verify_percent", m.VerifyPercent},
			{"drill_every", m.DrillEvery}, {"drill_files", m.DrillFiles}, {"scrub_every", m.ScrubEvery},
			{"auto_extend", !m.NoAutoExtend}, {"auto_balance", t.BalanceRule().Automatic},
		}},
		{"approval", Fields{{"required", t.ApprovalRule().Required}}},
		{"renewal", Fields{{"percent", t.RenewalRule().Percent}}},
		{"audit", Fields{{"keep", t.AuditRule().Keep}}},
		{"bin", Fields{{"keep", t.BinRule().Keep}}},
		{"console", Fields{{"urls", t.Console().URLs}}},
		{"zone", t.Zone().Name},
	}
}
