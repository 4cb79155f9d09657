package config

import (
	"reflect"
	"testing"

	"github.com/spf13/pflag"
)

// Each flag has a corresponding setting.
func TestFlagsHaveSettings(t *testing.T) {
	t.Parallel()
	known := make(map[string]bool)
	flatten("", reflect.ValueOf(Default()), func(key string, _ any) { known[key] = true })

	for _, manager := range []bool{true, false} {
		c := Default()
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		bindFlags(flags, &c, manager)
		flags.VisitAll(func(f *pflag.Flag) {
			if !known[settingForFlag(f.Name)] {
				t.Errorf("--%s changes %s, which does not exist", f.Name, settingForFlag(f.Name))
			}
		})
	}
}
