package command

import (
	"strconv"

	"github.com/spf13/cobra"

	"bcm/cmd/bcm/cli/usage"
)

// Filter is a flag of a listing. It has the same name as the API's parameter.
type Filter struct {
	field           **[]string // in the parameters of the request; if nil, the filter is sent by its name
	name, help      string
	values          []string // for completion
	noun            string   // to complete, if it differs from the name
	isYesNo, isTime bool
	implied         string // the value if the flag has none
}

// TextFilter returns a filter that takes any texts, and completes the given values.
func TextFilter(field **[]string, name, help string, values ...string) Filter {
	return Filter{
		field:  field,
		name:   name,
		help:   help,
		values: values,
	}
}

// YesNoFilter returns a filter that takes true or false.
func YesNoFilter(field **[]string, name, help string) Filter {
	f := TextFilter(field, name, help)
	f.isYesNo = true

	return f
}

// SwitchFilter is like [YesNoFilter], but its flag alone means true.
func SwitchFilter(field **[]string, name, help string) Filter {
	f := YesNoFilter(field, name, help)
	f.implied = "true"

	return f
}

// TimeFilter returns a filter that takes a time or an age.
func TimeFilter(field **[]string, name, help string) Filter {
	f := TextFilter(field, name, help)
	f.isTime = true

	return f
}

// OriginFilter filters by origin, because lists include the objects of SEP sesam servers.
func OriginFilter(field **[]string) Filter {
	return TextFilter(field, "origin", "filter by origin: cluster, or the name of a SEP sesam server")
}

// LabelHelp describes a flag that selects by labels.
const LabelHelp = "filter by label: name=value, or name for any value; each name must have one of its given values"

// LabelFilter filters by labels.
func LabelFilter(field **[]string) Filter { return TextFilter(field, "label", LabelHelp) }

// WithNoun sets the noun to complete.
func (f Filter) WithNoun(noun string) Filter {
	f.noun = noun
	return f
}

func (f Filter) add(cmd *cobra.Command) {
	if f.isYesNo || f.isTime {
		cmd.Flags().String(f.name, "", f.help)
		cmd.Flag(f.name).NoOptDefVal = f.implied
	} else {
		cmd.Flags().StringSlice(f.name, nil, f.help)
	}

	switch {
	case f.isYesNo:
		FlagValues(cmd, f.name, []string{"true", "false"})
	case len(f.values) > 0:
		FlagValues(cmd, f.name, f.values)
	case f.noun != "":
		FlagNoun(cmd, f.name, f.noun)
	}
}

// queryValues returns the filter's values in the form that the API takes.
func (f Filter) queryValues(a *App, cmd *cobra.Command) ([]string, error) {
	if !cmd.Flags().Changed(f.name) {
		return nil, nil
	}
	if !f.isYesNo && !f.isTime {
		return cmd.Flags().GetStringSlice(f.name)
	}

	text, err := cmd.Flags().GetString(f.name)
	if err != nil {
		return nil, err
	}

	if f.isTime {
		text, err = usage.PastTime(a.Now(), f.name, text)
		return []string{text}, err
	}

	if _, err := strconv.ParseBool(text); err != nil {
		return nil, usage.Errorf("--%s %q: must be true or false", f.name, text)
	}

	return []string{text}, nil
}
