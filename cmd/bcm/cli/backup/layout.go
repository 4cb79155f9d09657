package backup

import (
	"cmp"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

func backupLayout(a *command.App) *cobra.Command {
	var o command.Output
	var disk string
	cmd := &cobra.Command{
		Use:   "layout BACKUP",
		Short: "Show the disks, partitions and file systems of the machine in a backup of /",
		Example: `  bcm backup layout kq3…
  bcm backup layout kq3… --disk /dev/sda > partitions`,
		Args:        usage.Args("BACKUP"),
		Annotations: command.ArgumentNouns{"BACKUP": "restorable backup"},
		RunE: func(cmd *cobra.Command, args []string) error {
			all, raw, err := command.Decode[client.ListLayoutSection](a.API().GetLayout(cmd.Context(), args[0], nil))
			switch {
			case err != nil:
				return err
			case o.JSON:
				return o.Write(cmd, raw, "")
			case cmd.Flags().Changed("disk"):
				return printPartitions(cmd.OutOrStdout(), all.Items, disk)
			}

			for _, s := range all.Items {
				if s.Error != nil {
					s.Output += "FAILED: " + *s.Error + "\n"
				}
				fmt.Fprintln(cmd.OutOrStdout(), format.Clean("# "+s.Command+"\n"+s.Output))
			}
			return nil
		},
	}

	command.JSONFlag(cmd, &o.JSON)
	cmd.Flags().StringVar(&disk, "disk", "", "print only the partitions of this disk, as input for sfdisk")
	cmd.MarkFlagsMutuallyExclusive("json", "disk")
	return cmd
}

// endOfDisk matches the line that would keep a larger disk from being used.
var endOfDisk = regexp.MustCompile(`(?m)^last-lba:.*\n`)

func printPartitions(out io.Writer, all []client.LayoutSection, disk string) error {
	var known []string
	for _, s := range all {
		switch name, ok := strings.CutPrefix(s.Command, "sfdisk --dump "); {
		case !ok:
		case name != disk:
			known = append(known, name)
		case s.Error != nil:
			return fmt.Errorf("the backup could not read the partitions of %s: %s", disk, *s.Error)
		default:
			fmt.Fprint(out, format.Clean(endOfDisk.ReplaceAllString(s.Output, "")))
			return nil
		}
	}

	return usage.Errorf("the backup has no partitions of %q; disks with partitions: %s",
		disk, cmp.Or(strings.Join(known, ", "), "none"))
}
