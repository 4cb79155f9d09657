package usage

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

const (
	advancedAnnotation  = "bcm_advanced"
	flagGroupAnnotation = "bcm_flag_groups" // of a command: its titles, one on each line
	flagTitleAnnotation = "bcm_flag_group"  // of a flag
)

func annotate(cmd *cobra.Command, key, value string) {
	if cmd.Annotations == nil {
		cmd.Annotations = map[string]string{}
	}
	cmd.Annotations[key] = value
}

// MarkAdvanced keeps a command out of the short help of its parent. Unlike a hidden command, it keeps its man page,
// its completion, and its place in suggestions.
func MarkAdvanced(cmd *cobra.Command) { annotate(cmd, advancedAnnotation, "true") }

// IsAdvanced reports whether [MarkAdvanced] was called for a command.
func IsAdvanced(cmd *cobra.Command) bool { return cmd.Annotations[advancedAnnotation] != "" }

// GroupFlags puts flags under a title in the help. It skips names that the command doesn't have, so that similar
// commands can share their groups.
func GroupFlags(cmd *cobra.Command, title string, names ...string) {
	annotate(cmd, flagGroupAnnotation, cmd.Annotations[flagGroupAnnotation]+title+"\n")
	for _, name := range names {
		_ = cmd.Flags().SetAnnotation(name, flagTitleAnnotation, []string{title})
	}
}

// FlagHelp lists the command's own flags in their groups. Those without a group come last.
func FlagHelp(cmd *cobra.Command) string {
	titles := slices.Collect(strings.Lines(cmd.Annotations[flagGroupAnnotation]))
	rest := "Flags"
	if len(titles) > 0 {
		rest = "Other flags"
	}

	var sections []string
	for _, title := range append(titles, "") {
		title = strings.TrimSpace(title)
		group := pflag.NewFlagSet(title, pflag.ContinueOnError)
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			if strings.Join(f.Annotations[flagTitleAnnotation], "") == title {
				group.AddFlag(f)
			}
		})

		if group.HasAvailableFlags() {
			list := strings.ReplaceAll(group.FlagUsages(), switchValues, strings.Repeat(" ", len(switchValues)))
			sections = append(sections, cmp.Or(title, rest)+":\n"+list)
		}
	}

	return strings.Join(sections, "\n")
}

// switchValues is what pflag prints behind each switch. Hardly anybody needs to know.
const switchValues = "[=true|false]"
