package textfile

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"
)

// CheckYAMLLoss returns an error if the parser has taken a value for a tag, an anchor or a comment, and so
// dropped it from a document of the text. The error doesn't repeat the value, which may be a secret.
func CheckYAMLLoss(text []byte, document *yaml.Node) error {
	c := lossCheck{aliased: map[*yaml.Node]bool{}}
	for _, line := range lineBreak.Split(strings.TrimPrefix(string(text), "\ufeff"), -1) {
		c.lines = append(c.lines, []rune(line))
	}

	c.findAliases(document)
	return c.check(document, false)
}

// lineBreak matches everything that the parser counts as the end of a line.
var lineBreak = regexp.MustCompile("\r\n|[\r\n\u0085\u2028\u2029]")

var standardTags = []string{
	"!!str", "!!int", "!!float", "!!bool", "!!null", "!!binary", "!!timestamp", "!!seq", "!!map", "!!merge",
}

type lossCheck struct {
	lines   [][]rune
	aliased map[*yaml.Node]bool
}

func (c lossCheck) findAliases(n *yaml.Node) {
	c.aliased[n.Alias] = true
	for _, child := range n.Content {
		c.findAliases(child)
	}
}

func (c lossCheck) check(n *yaml.Node, inList bool) error {
	for _, child := range n.Content {
		if err := c.check(child, n.Kind == yaml.SequenceNode); err != nil {
			return err
		}
	}

	unquoted := n.Kind == yaml.ScalarNode && n.Style&(yaml.SingleQuotedStyle|yaml.DoubleQuotedStyle) == 0
	empty := n.ShortTag() == "!!null" || unquoted && n.Value == ""

	switch {
	case c.hasUnknownTag(n):
		return fmt.Errorf("line %d: YAML takes a text that begins with ! for a tag; put it in quotes", n.Line)
	case n.Anchor != "" && !c.aliased[n] && unquoted && (inList || empty):
		return fmt.Errorf("line %d: YAML takes a text that begins with & for an anchor; put it in quotes", n.Line)
	case inList && empty:
		return fmt.Errorf("line %d: an item of the list is empty; remove it, "+
			"or put it in quotes if it is a text such as #recycle, ~ or null", n.Line)
	}

	return nil
}

func (c lossCheck) hasUnknownTag(n *yaml.Node) bool {
	if n.Style&yaml.TaggedStyle != 0 {
		return !slices.Contains(standardTags, n.Tag)
	}
	if n.Kind != yaml.ScalarNode || n.Line > len(c.lines) {
		return false
	}

	// A bare ! leaves no trace in the node.
	line := c.lines[n.Line-1]
	return n.Column <= len(line) && line[n.Column-1] == '!'
}
