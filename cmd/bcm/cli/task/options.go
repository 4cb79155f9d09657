package task

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/backup"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm/spec"
)

// taskOptionFlags are the flags for the options of a task.
type taskOptionFlags struct {
	presentRetry *client.Retry // of a task that is updated; nil for a new one

	labels, bandwidthLimits, pre, post             []string
	priority                                       int8
	maxAttempts                                    int32
	maxRuntime, retryPause, commandTimeout, maxAge string
	maxReads                                       string
	readers                                        backup.ReadersFlag
	drillCheck, drillNode, drillTimeout            string
}

func (c *taskOptionFlags) flags(cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&c.labels, "label", nil, `label as name=value; may be repeated; "" removes all`)
	f.Int8Var(&c.priority, "priority", 0, "queued backups with a higher priority start first; -100 to 100")
	f.StringVar(&c.maxRuntime, "max-runtime", "",
		`stop a backup after this time and mark it as failed, such as 6h; "" for no limit`)
	f.Int32Var(&c.maxAttempts, "retry", 0, "maximum number of attempts, including the first one")
	f.StringVar(&c.retryPause, "retry-pause", "",
		"delay before the second attempt; doubles with each further one (default 1m)")
	f.StringArrayVar(&c.bandwidthLimits, "limit", nil,
		`bandwidth limit per second, optionally for some hours: `+
			`'10MiB', '10MiB 08:00-18:00 Europe/Berlin'; may be repeated; "" for none`)
	f.StringArrayVar(&c.pre, "pre", nil,
		`command to run on the node that reads the data before the backup, which fails if the command does; `+
			`repeat for arguments; "" for none`)
	f.StringArrayVar(&c.post, "post", nil,
		`command to run after the backup, even if it failed; repeat for arguments; "" for none`)
	f.StringVar(&c.commandTimeout, "command-timeout", "", "time limit for each of --pre and --post (default 10m)")
	f.StringVar(&c.maxAge, "max-age", "",
		`raise an alert when the newest good backup is older than this, such as 26h or 8d; `+
			`"" to derive it from the schedule`)
	c.readers.Add(cmd, "read the source")
	f.StringVar(&c.maxReads, "max-reads", "",
		"most operations at once on the source, for all readers together; auto adapts to the file system (default)")
	command.FlagValues(cmd, "max-reads", []string{"auto"})
	f.StringVar(&c.drillCheck, "drill-check", "",
		`bash commands with which restore drills test the whole restored backup, in a sandbox; "" for none`)
	f.StringVar(&c.drillNode, "drill-node", "", `node that runs the restore drills; "" for any backup manager`)
	f.StringVar(&c.drillTimeout, "drill-timeout", "", "time limit of --drill-check (default 30m)")
	command.FlagNoun(cmd, "drill-node", "backup manager")
}

// body adds the values of the flags.
func (c *taskOptionFlags) body(cmd *cobra.Command, body *taskBody) error {
	pairs, err := usage.Pairs("label", c.labels)
	if err != nil {
		return err
	}

	body.Labels = command.Given(cmd, "label", pairs)
	body.Priority = command.Given(cmd, "priority", int32(c.priority))
	body.MaxRuntime = command.Given(cmd, "max-runtime", c.maxRuntime)

	if body.Retry, err = c.retry(cmd); err != nil {
		return err
	}

	limits, err := spec.ParseLimits(c.bandwidthLimits)
	if err != nil {
		return usage.Errorf("--limit %v", err)
	}

	body.nested.Bandwidth = command.Given(cmd, "limit", limits)
	body.Pre = command.Given(cmd, "pre", commandArguments(c.pre))
	body.Post = command.Given(cmd, "post", commandArguments(c.post))
	body.CommandTimeout = command.Given(cmd, "command-timeout", c.commandTimeout)
	body.DrillCheck = command.Given(cmd, "drill-check", c.drillCheck)
	if body.DrillCheck != nil && c.drillCheck == "" {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning: --drill-check is empty, so drills will only restore a sample")
	}

	body.DrillNode = command.Given(cmd, "drill-node", c.drillNode)
	body.DrillTimeout = command.Given(cmd, "drill-timeout", c.drillTimeout)

	body.MaxAge = command.Given(cmd, "max-age", c.maxAge)

	maxReads, err := parseMaxReads(c.maxReads)
	if err != nil {
		return err
	}

	body.MaxReads = command.Given(cmd, "max-reads", int64(maxReads))
	body.Readers, err = c.readers.Value(cmd)

	return err
}

// changesPartOfRetry reports whether only one of --retry and --retry-pause is given.
func changesPartOfRetry(cmd *cobra.Command) bool {
	return cmd.Flags().Changed("retry") != cmd.Flags().Changed("retry-pause")
}

func (c *taskOptionFlags) retry(cmd *cobra.Command) (*client.Retry, error) {
	retry := format.Value(c.presentRetry)
	hasAttempts, hasPause := cmd.Flags().Changed("retry"), cmd.Flags().Changed("retry-pause")

	switch {
	case !hasAttempts && !hasPause:
		return nil, nil
	case !hasAttempts && retry.Attempts <= 1:
		return nil, usage.Errorf("%s: --retry-pause needs --retry", cmd.CommandPath())
	case hasAttempts:
		retry.Attempts = c.maxAttempts
	}

	if hasPause || retry.Attempts <= 1 {
		retry.Pause = command.Optional(c.retryPause)
	}

	return &retry, nil
}

// optionFields returns the lines of "task show" about the options.
func optionFields(t client.Task) []format.Field {
	return []format.Field{
		{"Labels", format.Labels(t.Labels)},
		{"Priority", format.NonZero(int64(t.Priority), format.Count)},
		{"Maximum runtime", t.MaxRuntime},
		{"Maximum age", t.MaxAge},
		{"Retries", retryText(t.Retry)},
		{"Bandwidth", bandwidthText(format.Value(&t.Bandwidth))},
		{"Readers", backup.ReadersText(t.Readers)},
		{"Reads at once", format.AtMost(t.MaxReads)},
		{"Command before", strings.Join(t.Pre, " ")},
		{"Command after", strings.Join(t.Post, " ")},
		{"Command timeout", commandTimeoutText(t)},
		{"Commands run as", t.CommandUser},
		{"Secrets", strings.Join(t.Secrets, " ")},
		{"Drill check", format.Value(t.DrillCheck)},
		{"Drill node", format.Value(t.DrillNode)},
		{"Drill timeout", format.Value(t.DrillTimeout)},
	}
}

func commandTimeoutText(t client.Task) string {
	if len(t.Pre)+len(t.Post) == 0 {
		return ""
	}

	return t.CommandTimeout
}

// parseMaxReads parses the value of --max-reads. The API takes 0 for auto.
func parseMaxReads(text string) (int, error) {
	if text == "" || text == "auto" {
		return 0, nil
	}

	count, err := strconv.Atoi(text)
	if err != nil || count < 0 {
		return 0, usage.Errorf("--max-reads %q: write a number such as 16, or auto", text)
	}

	return count, nil
}

// commandArguments returns a command and its arguments. One empty word means no command.
func commandArguments(words []string) []string {
	if len(words) == 1 && words[0] == "" {
		return []string{}
	}
	return words
}

// bandwidthText formats limits as --limit takes them.
func bandwidthText(limits []client.Bandwidth) string {
	texts := make([]string, 0, len(limits))
	for _, l := range limits {
		text := format.Size(l.Rate) + "/s"
		if from := format.Value(l.From); from != "" {
			text += " " + from + "-" + format.Value(l.To) + " " + cmp.Or(format.Value(l.Zone), "UTC")
		}
		texts = append(texts, text)
	}

	return strings.Join(texts, "\n")
}

// retryText describes how often a failed backup is retried.
func retryText(r client.Retry) string {
	if r.Attempts < 2 {
		return ""
	}
	return fmt.Sprintf("%d attempts, the second after %s", r.Attempts, format.Value(r.Pause))
}
