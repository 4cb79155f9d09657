package cluster

import (
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/duration"
)

func settingsCommands(a *command.App) *cobra.Command {
	return usage.Group("settings", "Manage the settings of the cluster", settingsShow(a), settingsSet(a))
}

func settingsShow(a *command.App) *cobra.Command {
	return command.Show(a, command.Object[client.Settings]{
		Use:     "show",
		Short:   "Show the settings",
		Request: command.Query(command.API.GetSettings, nil),
		Fields:  settingFields,
	})
}

func settingFields(_ *command.App, s client.Settings) []format.Field {
	approval := "need no approval"
	if s.Approval.Required {
		approval = "need approval"
	}

	m := s.Maintenance
	fields := []format.Field{
		{"Prune repositories", intervalText(m.PruneEvery)},
		{"Verify repositories", intervalText(m.VerifyEvery)},
		{"Data read per verification", format.Count(m.VerifyPercent) + " %"},
		{"Restore drills", intervalText(m.DrillEvery)},
		{"Files per restore drill", format.Count(m.DrillFiles)},
		{"Scrub storages", intervalText(m.ScrubEvery)},
		{"Destructive changes", approval},
		{"Certificates renewed at once", format.Count(s.Renewal.Percent) + " % of the servers"},
		{"Audit trail of users", retentionText(s.Audit.Keep)},
		{"Time zone", format.Value(s.Zone)},
		{"Deleted backups", binText(format.Value(s.Bin).Keep)},
	}

	if urls := s.Console.Urls; len(urls) > 0 {
		fields = append(fields, format.Field{"Console", strings.Join(urls, "\n")},
			format.Field{"Domain of passkeys", s.Console.PasskeyDomain})
	}

	extension := "only by hand"
	if format.Value(m.AutoExtend) {
		extension = "when a storage is full"
	}

	return append(fields,
		format.Field{"Balance automatically", format.YesNo(format.Value(m.AutoBalance))},
		format.Field{"Extend repositories", extension})
}

// retentionText formats how long something is kept.
func retentionText(text string) string {
	d, err := duration.Parse(text)
	if err != nil {
		return text
	}
	return "kept for " + format.Plural(int64(d/(24*time.Hour)), "day")
}

// binText says how long deleted backups are kept.
func binText(keep string) string {
	d, err := duration.Parse(keep)
	if err != nil || d == 0 {
		return "can't be undeleted"
	}
	if d%(24*time.Hour) == 0 {
		keep = format.Plural(int64(d/(24*time.Hour)), "day")
	}

	return "stay in the bin for " + keep
}

// intervalText formats how often something happens.
func intervalText(text string) string {
	d, err := duration.Parse(text)
	switch {
	case err != nil:
		return text
	case d == 0:
		return "never"
	}

	return "every " + format.Elapsed(d)
}

// settingFlags are the flags of "settings set".
type settingFlags struct {
	prune, verify, drill, scrub, auditKeep, binKeep, zone string
	verifyPercent, drillFiles, renewPercent               int
	approval, autoExtend, autoBalance, force, json        bool
	consoleURLs                                           []string
}

func settingsSet(a *command.App) *cobra.Command {
	var s settingFlags
	cmd := &cobra.Command{
		Use:     "set",
		Short:   "Change settings; the others keep their values",
		Example: "  bcm settings set --drill-every 1d --drill-files 50\n  bcm settings set --approval-required",
		Args:    usage.Args(),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var audit client.AuditChange
			var binKeep *string
			maintenance := client.MaintenanceChange{
				VerifyPercent: command.Given(cmd, "verify-percent", int64(s.verifyPercent)),
				DrillFiles:    command.Given(cmd, "drill-files", int64(s.drillFiles)),
				AutoExtend:    command.Given(cmd, "auto-extend", s.autoExtend),
				AutoBalance:   command.Given(cmd, "auto-balance", s.autoBalance),
			}

			err := setDurations(cmd, "12h", []durationFlag{
				{"prune-every", s.prune, &maintenance.PruneEvery},
				{"verify-every", s.verify, &maintenance.VerifyEvery},
				{"drill-every", s.drill, &maintenance.DrillEvery},
				{"scrub-every", s.scrub, &maintenance.ScrubEvery},
				{"audit-keep", s.auditKeep, &audit.Keep},
				{"bin-keep", s.binKeep, &binKeep},
			})
			if err != nil {
				return err
			}

			body := client.SettingsChange{
				Maintenance: command.Optional(maintenance),
				Audit:       command.Optional(audit),
				Zone:        command.Given(cmd, "zone", s.zone),
				Bin:         command.Given(cmd, "bin-keep", client.BinSettings{Keep: format.Value(binKeep)}),
				Approval:    command.Given(cmd, "approval-required", client.ApprovalChange{Required: &s.approval}),
				Console: command.Given(cmd, "console-url",
					client.ConsoleChange{Urls: append([]string{}, s.consoleURLs...), Force: &s.force}),
				Renewal: command.Given(cmd, "renew-percent",
					client.RenewalChange{Percent: new(int64(s.renewPercent))}),
			}

			if err := command.CheckChange(cmd, body); err != nil {
				return err
			}

			data, err := command.Read(a.API().ChangeSettings(cmd.Context(), nil, body))
			if err != nil {
				return err
			}

			return command.PrintObject(a, cmd, s.json, data, settingFields)
		},
	}

	s.define(cmd)
	return cmd
}

// durationFlag is a flag with a duration, and its field in a request.
type durationFlag struct {
	name, text string
	field      **string
}

// setDurations sets the fields of the flags that were given. example is for the error message.
func setDurations(cmd *cobra.Command, example string, flags []durationFlag) error {
	for _, f := range flags {
		if !cmd.Flags().Changed(f.name) {
			continue
		}

		d, err := duration.Parse(f.text)
		if err != nil {
			return usage.Errorf("--%s %q: write a duration as %s or 7d, or 0 for off", f.name, f.text, example)
		}

		*f.field = new(d.String())
	}

	return nil
}

func (s *settingFlags) define(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringVar(&s.prune, "prune-every", "", "how often deleted data is pruned from repositories")
	f.StringVar(&s.verify, "verify-every", "", "how often each repository is verified")
	f.IntVar(&s.verifyPercent, "verify-percent", 0, "percentage of the data to read in a verification")
	f.StringVar(&s.drill, "drill-every", "", "how often a restore drill tests a sample of each task's newest backup")
	f.IntVar(&s.drillFiles, "drill-files", 0, "number of files that a restore drill restores")
	f.StringVar(&s.scrub, "scrub-every", "", "how often a storage checks all of its data for damage")
	f.BoolVar(&s.autoBalance, "auto-balance", false, "move data to even out the storages; false also stops the moves")
	f.BoolVar(&s.autoExtend, "auto-extend", false, "continue repositories on another storage when one is full")
	f.BoolVar(&s.approval, "approval-required", false, "require the approval of a second user for destructive changes")
	f.IntVar(&s.renewPercent, "renew-percent", 0,
		"maximum percentage of SEP sesam servers whose certificates are renewed at the same time")
	f.StringVar(&s.auditKeep, "audit-keep", "", "how long the audit trail keeps the actions of users, such as 400d")
	f.StringVar(&s.zone, "zone", "", "time zone of the days in the history and in reports, such as Europe/Berlin")
	f.StringVar(&s.binKeep, "bin-keep", "", "how long backups can be undeleted, such as 3d; for later deletions")
	f.StringSliceVar(&s.consoleURLs, "console-url", nil,
		"address at which people open the console, for providers and passkeys; may be repeated")
	f.BoolVar(&s.force, "force", false, "change the console's domain although passkeys then stop working")
	command.JSONFlag(cmd, &s.json)
}
