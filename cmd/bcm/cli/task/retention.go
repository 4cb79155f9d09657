package task

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/internal/duration"
)

// taskRetention returns the command that previews which backups a retention keeps.
func taskRetention(a *command.App) *cobra.Command {
	var t taskFlags
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "retention TASK",
		Short: "Preview which backups a retention keeps, and why",
		Long: `Preview which of a task's backups its retention keeps, and why. Nothing is deleted. With
--keep flags, preview those numbers instead; the ones that are not set count as zero.`,
		Example: "  bcm task retention web-data\n  bcm task retention web-data --keep-daily 7 --keep-weekly 4",
		Args:    usage.Args("TASK"),
		RunE: func(cmd *cobra.Command, args []string) error {
			nested := command.Nested{Retention: t.givenRetention(cmd)}
			p, data, err := command.Decode[client.RetentionPreview](
				a.API().PreviewRetention(cmd.Context(), args[0], nil, client.RetentionInput{}, nested.Add))
			if err != nil {
				return err
			}
			if asJSON {
				return format.JSON(cmd.OutOrStdout(), json.RawMessage(data))
			}

			return writePreview(a, cmd, p)
		},
	}

	t.addRetentionFlags(cmd)
	t.addKeepLogFlag(cmd)
	command.JSONFlag(cmd, &asJSON)
	return cmd
}

func (t *taskFlags) addKeepLogFlag(cmd *cobra.Command) {
	cmd.Flags().Func("keep-log", "with --postgres: any moment of this `duration` can be restored, such as 7d",
		func(text string) error {
			d, err := duration.Parse(text)
			if err != nil || d < 0 || d%time.Hour != 0 {
				return errors.New("give whole days or hours, such as 7d or 36h")
			}

			t.retention.LogHours = int(d / time.Hour)
			return nil
		})
}

func writePreview(a *command.App, cmd *cobra.Command, p client.RetentionPreview) error {
	out := cmd.OutOrStdout()
	if len(p.Items) > 0 {
		columns := []format.Column[client.KeptBackup]{
			{Title: "backup", Cell: func(k client.KeptBackup) string { return k.Backup }},
			{Title: "started", Cell: func(k client.KeptBackup) string { return a.Time(k.StartedAt) }},
			{
				Title:      "size",
				Cell:       func(k client.KeptBackup) string { return format.NonZero(k.Bytes, format.Size) },
				AlignRight: true,
			},
			{Title: "kept", Cell: func(k client.KeptBackup) string { return format.YesNo(k.Keep) }},
			{Title: "reasons", Cell: func(k client.KeptBackup) string { return strings.Join(k.Reasons, ", ") }},
		}
		if err := command.Table(a, cmd, columns, p.Items); err != nil {
			return err
		}
	}

	_, err := fmt.Fprintf(out, "retention %s, time zone %s: %d kept, %d to delete\n",
		retentionText(p.Retention), p.Zone, p.Kept, p.Gone)
	return err
}
