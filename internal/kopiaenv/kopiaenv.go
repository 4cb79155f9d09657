package kopiaenv

import (
	"os"
	"strings"
)

var hidden = hide()

func hide() (variables []string) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "KOPIA_") {
			_ = os.Unsetenv(name) // it never fails on Unix
			variables = append(variables, v)
		}
	}

	return variables
}

// Environ returns the environment for a child process, including the hidden variables.
func Environ() []string { return append(os.Environ(), hidden...) }
