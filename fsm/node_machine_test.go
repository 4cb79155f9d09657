package fsm_test

import (
	"strings"
	"testing"

	"bcm/fsm"
)

func TestOtherMachine(t *testing.T) {
	parse := func(text string) fsm.Machine {
		traits := strings.Split(text, ",")

		return fsm.Machine{
			Host:      traits[0],
			ID:        traits[1],
			Hardware:  traits[2],
			DataDir:   traits[3],
			Container: len(traits) > 4,
		}
	}

	for name, c := range map[string]struct {
		before, now string
		isOther     bool
	}{
		"renamed":                   {"web,1,h,d", "shop,1,h,d", false},
		"new machine ID":            {"web,1,h,d", "web,2,h,d", false},
		"moved directory":           {"web,1,h,d", "web,1,h,e", false},
		"no longer root":            {"web,1,h,d", "web,1,,d", false},
		"first report":              {",,,", "web,1,h,d", false},
		"new container":             {"3f2a,,,d", "9c01,,,d", false},
		"container of a new image":  {"3f2a,1,,d,container", "9c01,2,,d,container", false},
		"cloned disk":               {"web,1,,d", "test,2,,d", true},
		"untouched clone":           {"web,1,h,d", "web,1,g,d", true},
		"copy with the same name":   {"web,1,,d", "web,2,,e", true},
		"copy with the same ID":     {"web,1,,d", "test,1,,e", true},
		"copied volume":             {"3f2a,,,d,container", "9c01,,,e,container", true},
		"container in a cloned one": {"app,,h,d,container", "app,,g,d,container", true},
	} {
		if got := parse(c.now).IsOtherThan(parse(c.before)); got != c.isOther {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
