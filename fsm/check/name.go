package check

import (
	"strings"

	"bcm/fsm/errcode"
)

// Mistakable returns an error for a name that the command line would take for
// something else.
func Mistakable(name string) error {
	switch {
	case strings.HasPrefix(name, "-"):
		return errcode.InvalidField("name", "must not begin with -, like the flags of commands")
	case name == "*":
		return errcode.InvalidField("name", "must not be *, which stands for all")
	}

	return nil
}
