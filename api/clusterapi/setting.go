package clusterapi

import (
	"time"

	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/command"
	"bcm/internal/duration"
)

// Settings has the settings of the cluster.
type Settings struct {
	Maintenance MaintenanceSettings `json:"maintenance"`
	Approval    ApprovalSettings    `json:"approval"`
	Renewal     RenewalSettings     `json:"renewal"`
	Audit       AuditSettings       `json:"audit"`
	Bin         *BinSettings        `json:"bin,omitempty"`
	Console     ConsoleSettings     `json:"console"`

	// Time zone in which the days of the history and of reports begin
	Zone string `json:"zone,omitempty"`
}

// MaintenanceSettings sets how often stored data is pruned and checked.
type MaintenanceSettings struct {
	// Interval for pruning repositories after deletions; growing repositories without deletions are
	// compacted at seven times this interval
	PruneEvery string `json:"prune_every" example:"24h0m0s"`

	// Interval for verifying each repository
	VerifyEvery string `json:"verify_every"`

	// Percentage of the data that a verification reads
	VerifyPercent int `json:"verify_percent"`

	// Interval for restore drills, which restore a sample of the latest backup of each task
	DrillEvery string `json:"drill_every"`

	// Number of files that a restore drill restores
	DrillFiles int `json:"drill_files"`

	// Interval at which each storage reads and checks all its data of a repository
	ScrubEvery string `json:"scrub_every"`

	// Whether repositories continue on another storage by themselves when one is full
	AutoExtend *bool `json:"auto_extend,omitempty"`

	// Whether data moves by itself to even out the storages
	AutoBalance *bool `json:"auto_balance,omitempty"`
}

// ApprovalSettings sets whether destructive changes need a second user.
type ApprovalSettings struct {
	// Whether destructive changes need the approval of a second user
	Required bool `json:"required"`
}

// RenewalSettings sets how HTTPS certificates are renewed.
type RenewalSettings struct {
	// Maximum percentage of servers, and of managers, that renew their certificate at the same
	// time; at least one always can
	Percent int `json:"percent"`
}

// AuditSettings sets how long the audit trail is kept.
type AuditSettings struct {
	// Period for which user actions stay in the audit trail
	Keep string `json:"keep" example:"9600h0m0s"`
}

// BinSettings sets how long deleted backups can be undeleted.
type BinSettings struct {
	// Period of at most 365 days, or 0 for no bin. A change applies to later deletions
	Keep string `json:"keep" example:"72h0m0s"`
}

// SettingsChange changes settings. Omitted fields stay the same.
type SettingsChange struct {
	Maintenance *MaintenanceChange `json:"maintenance,omitempty"`
	Approval    *ApprovalChange    `json:"approval,omitempty"`
	Renewal     *RenewalChange     `json:"renewal,omitempty"`
	Audit       *AuditChange       `json:"audit,omitempty"`
	Bin         *BinSettings       `json:"bin,omitempty"`
	Console     *ConsoleChange     `json:"console,omitempty"`

	// Time zone of the history and of reports. Earlier days stay as they were recorded
	Zone *string `json:"zone,omitempty" example:"Europe/Berlin"`
}

// MaintenanceChange changes how often stored data is pruned and checked.
type MaintenanceChange struct {
	// Interval of at least 1m, or 0 for never; the other intervals use the same format
	PruneEvery *string `json:"prune_every,omitempty"`

	VerifyEvery   *string `json:"verify_every,omitempty"`
	VerifyPercent *int    `json:"verify_percent,omitempty"`
	DrillEvery    *string `json:"drill_every,omitempty"`
	DrillFiles    *int    `json:"drill_files,omitempty"`
	ScrubEvery    *string `json:"scrub_every,omitempty"`
	AutoExtend    *bool   `json:"auto_extend,omitempty"`

	// false also stops the present moves
	AutoBalance *bool `json:"auto_balance,omitempty"`
}

// ApprovalChange changes whether destructive changes need a second user.
type ApprovalChange struct {
	Required *bool `json:"required,omitempty"`
}

// RenewalChange changes how HTTPS certificates are renewed.
type RenewalChange struct {
	// 1 to 100
	Percent *int `json:"percent,omitempty"`
}

// AuditChange changes how long the audit trail is kept.
type AuditChange struct {
	// Duration between 168h and 10 years
	Keep *string `json:"keep,omitempty"`
}

// SettingArea defines the settings of the cluster.
func SettingArea() rest.Area {
	return rest.Area{
		rest.Get("/v1/settings", fsm.ClusterRead, "getSettings", "Get the cluster settings",
			rest.Handle(getSettings)),
		rest.Patch("/v1/settings", fsm.ClusterWrite, "changeSettings",
			"Update the cluster settings", rest.HandleJSON(changeSettings)),
	}
}

func showSettings(v *fsm.View) Settings {
	u := v.Maintenance()
	return Settings{
		Maintenance: MaintenanceSettings{
			PruneEvery:    u.PruneEvery.String(),
			VerifyEvery:   u.VerifyEvery.String(),
			VerifyPercent: u.VerifyPercent,
			DrillEvery:    u.DrillEvery.String(),
			DrillFiles:    u.DrillFiles,
			ScrubEvery:    u.ScrubEvery.String(),
			AutoExtend:    new(!u.NoAutoExtend),
			AutoBalance:   new(v.BalanceRule().Automatic),
		},
		Approval: ApprovalSettings{Required: v.ApprovalRule().Required},
		Renewal:  RenewalSettings{Percent: v.RenewalRule().Percent},
		Audit:    AuditSettings{Keep: v.AuditRule().Keep.String()},
		Bin:      &BinSettings{Keep: v.BinRule().Keep.String()},
		Zone:     v.Zone().Name,
		Console:  ConsoleSettings{model.List(v.Console().URLs), v.Console().Domain},
	}
}

func getSettings(c *rest.Call) (Settings, error) { return showSettings(c.View), nil }

// intervalField connects an optional duration in a request with its field in a command.
type intervalField struct {
	name string
	text *string
	to   **time.Duration
}

// parseIntervals sets the durations that a request has. An error shows the example.
func parseIntervals(fields []intervalField, example string) error {
	for _, field := range fields {
		if field.text == nil {
			continue
		}

		d, err := duration.Parse(*field.text)
		if err != nil {
			return rest.Invalid(field.name, "%q is not a duration, such as %s", *field.text, example)
		}

		*field.to = &d
	}

	return nil
}

func changeSettings(c *rest.Call, in *SettingsChange) (Settings, error) {
	var cmd command.ChangeSettings
	if m := in.Maintenance; m != nil {
		cmd.Maintenance.VerifyPercent = m.VerifyPercent
		cmd.Maintenance.DrillFiles = m.DrillFiles
		cmd.AutoBalance = m.AutoBalance
		if m.AutoExtend != nil {
			cmd.Maintenance.NoAutoExtend = new(!*m.AutoExtend)
		}

		intervals := []intervalField{
			{"maintenance.prune_every", m.PruneEvery, &cmd.Maintenance.PruneEvery},
			{"maintenance.verify_every", m.VerifyEvery, &cmd.Maintenance.VerifyEvery},
			{"maintenance.drill_every", m.DrillEvery, &cmd.Maintenance.DrillEvery},
			{"maintenance.scrub_every", m.ScrubEvery, &cmd.Maintenance.ScrubEvery},
		}
		if err := parseIntervals(intervals, "24h or 0"); err != nil {
			return Settings{}, err
		}
	}

	if in.Approval != nil {
		cmd.Approval = in.Approval.Required
	}
	if in.Renewal != nil {
		cmd.RenewalPercent = in.Renewal.Percent
	}

	if in.Audit != nil && in.Audit.Keep != nil {
		d, err := duration.Parse(*in.Audit.Keep)
		if err != nil {
			return Settings{}, rest.Invalid("audit.keep", "%q is not a duration, such as 400d", *in.Audit.Keep)
		}
		cmd.Audit = &d
	}

	if in.Zone != nil {
		if err := model.CheckZone(*in.Zone); err != nil {
			return Settings{}, err
		}

		rules, _ := calendar.ZoneNamed(*in.Zone)
		cmd.Zone = fsm.NewZone(rules, c.Now())
	}

	if in.Bin != nil {
		d, err := duration.Parse(in.Bin.Keep)
		if err != nil {
			return Settings{}, rest.Invalid("bin.keep", "%q is not a duration, such as 72h", in.Bin.Keep)
		}
		cmd.Bin = &fsm.BinRule{Keep: d}
	}

	if in.Console != nil {
		var err error
		if cmd.Console, err = consoleAt(in.Console.URLs, c.View.Console().Domain); err != nil {
			return Settings{}, err
		}
		cmd.DropPasskeys = in.Console.Force
	}

	if _, err := c.Apply(&cmd); err != nil {
		return Settings{}, err
	}

	return showSettings(c.View), nil
}
