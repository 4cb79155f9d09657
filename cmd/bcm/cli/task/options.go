package task

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/backup"
	"bcm/cmd/bcm/cli/command"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
	"bcm/fsm"
)

// taskOptionFlags are the flags for the options of a task.
type taskOptionFlags struct {
	labels, bandwidthLimits, pre, post             []string
	priority                                       int8
	maxAttempts                                    int32
	maxRuntime, retryPause, commandTimeout, maxAge string
	maxReads                                       string
	readers                                        backup.ReadersFlag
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

	if cmd.Flags().Changed("retry-pause") && !cmd.Flags().Changed("retry") {
		return usage.Errorf("%s: --retry-pause needs --retry", cmd.CommandPath())
	}

	body.Retry = command.Given(cmd, "retry",
		client.Retry{Attempts: c.maxAttempts, Pause: command.Optional(c.retryPause)})
	limits, err := parseLimits(c.bandwidthLimits)
	if err != nil {
		return err
	}

	body.nested.Bandwidth = command.Given(cmd, "limit", limits)
	body.Pre = command.Given(cmd, "pre", commandArguments(c.pre))
	body.Post = command.Given(cmd, "post", commandArguments(c.post))
	body.CommandTimeout = command.Given(cmd, "command-timeout", c.commandTimeout)

	if c.maxAge != "" {
		age, err := usage.Duration(c.maxAge)
		if err != nil {
			return usage.Errorf("--max-age %q: write a duration such as 26h or 8d", c.maxAge)
		}
		c.maxAge = age.String()
	}

	body.MaxAge = command.Given(cmd, "max-age", c.maxAge)

	maxReads, err := parseMaxReads(c.maxReads)
	if err != nil {
		return err
	}

	body.MaxReads = command.Given(cmd, "max-reads", int64(maxReads))
	body.Readers, err = c.readers.Value(cmd)

	return err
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

// parseLimits parses bandwidth limits: a rate, optionally hours, optionally their time zone.
func parseLimits(texts []string) ([]fsm.Bandwidth, error) {
	limits := []fsm.Bandwidth{}
	for _, text := range texts {
		words := strings.Fields(spacedUnit.ReplaceAllString(normalizeLists(text), "$1$2"))
		if len(words) == 0 {
			continue
		}

		rate, err := usage.Size("limit", strings.TrimSuffix(words[0], "/s"))
		if err != nil {
			return nil, err
		}

		limit := fsm.Bandwidth{Rate: rate}
		if len(words) > 1 {
			var ok bool
			limit.From, limit.To, ok = strings.Cut(words[1], "-")
			if !ok || len(words) > 3 {
				return nil, usage.Errorf("--limit %q: write it as '10MiB' or '10MiB 08:00-18:00 Europe/Berlin'", text)
			}
		}

		if len(words) == 3 {
			limit.Zone = words[2]
		}

		limit.From, limit.To = normalizeHours(limit.From, limit.To)
		limits = append(limits, limit)
	}

	return limits, nil
}

// spacedUnit matches a number at the start of a text, a space, and the first letter of a unit.
var spacedUnit = regexp.MustCompile(`^\s*([\d.]+)\s+([A-Za-z])`)

// normalizeHours returns the hours of a limit as the API expects them. They are empty for the whole
// day.
func normalizeHours(from, to string) (string, string) {
	from, to = timeOfDay(from), timeOfDay(to)
	if from == startOfDay && to == endOfDay {
		return "", ""
	}

	return strings.Replace(from, endOfDay, startOfDay, 1), strings.Replace(to, endOfDay, startOfDay, 1)
}

// bandwidthText formats limits so that parseLimits can parse them.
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
