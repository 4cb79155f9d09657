package textfile

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
)

// ExplainYAML returns the error of a YAML parser in one line. If the text has a mistake that people can't see, or
// that comes from copying it, the result names that instead.
func ExplainYAML(text []byte, err error) error {
	message := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "yaml: "), "unmarshal errors:")
	return cmp.Or(HiddenYAMLMistake(text), errors.New(strings.Join(strings.Fields(message), " ")))
}

// HiddenYAMLMistake looks for such a mistake in a text that a parser has refused.
func HiddenYAMLMistake(text []byte) error {
	for i, line := range strings.Split(string(text), "\n") {
		indent := line[:len(line)-len(strings.TrimLeft(line, " \t"))]
		switch {
		case strings.HasPrefix(line, "```"):
			return fmt.Errorf("line %d: remove this mark of a code block, and the text outside of the block", i+1)
		case strings.HasPrefix(line[len(indent):], "#") || strings.TrimSpace(line) == "":
		case strings.Contains(indent, "\t"):
			return fmt.Errorf("line %d is indented with a tab: use spaces", i+1)
		case strings.Contains(line, "\u00a0"):
			return fmt.Errorf("line %d has a no-break space, which looks like a space; type it again", i+1)
		}
	}

	return nil
}
