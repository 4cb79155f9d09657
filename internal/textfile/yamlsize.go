package textfile

import (
	"fmt"

	"go.yaml.in/yaml/v3"

	"bcm/internal/bytesize"
)

const (
	// maxExpanded limits the size of a document in which each alias is replaced by its value.
	maxExpanded = 16 << 20
	// valueOverhead is added to the length of each value, so that short ones count too.
	valueOverhead = 8
)

// CheckYAMLSize returns an error if decoding a document would take far more memory than its text. An alias repeats a
// whole tree, and the decoder makes a message for each pair of equal keys.
func CheckYAMLSize(document *yaml.Node) error {
	_, err := expandedSizes{}.of(document)
	return err
}

// expandedSizes has the sizes of the nodes with an anchor that were read to their end.
type expandedSizes map[*yaml.Node]int

func (sizes expandedSizes) of(n *yaml.Node) (int, error) {
	if n.Kind == yaml.AliasNode {
		size, isKnown := sizes[n.Alias]
		if !isKnown {
			return 0, fmt.Errorf("line %d: the alias *%s is a part of its own value; remove it", n.Line, n.Value)
		}

		return size, nil
	}

	if err := checkRepeatedKeys(n); err != nil {
		return 0, err
	}

	size := len(n.Value) + valueOverhead
	for _, child := range n.Content {
		childSize, err := sizes.of(child)
		if err != nil {
			return 0, err
		}

		size += childSize
		if size > maxExpanded {
			return 0, fmt.Errorf("line %d: the aliases up to here expand to more than %s; split the file",
				child.Line, bytesize.Format(maxExpanded))
		}
	}

	if n.Anchor != "" {
		sizes[n] = size
	}

	return size, nil
}

// checkRepeatedKeys leaves a key that appears twice to the decoder, which knows what the key means.
func checkRepeatedKeys(n *yaml.Node) error {
	if n.Kind != yaml.MappingNode {
		return nil
	}

	counts := map[string]int{}
	for i := 0; i < len(n.Content); i += 2 {
		key := n.Content[i]
		counts[key.Value]++
		if counts[key.Value] > 2 {
			return fmt.Errorf("line %d: the key %q appears for the third time; keep only one", key.Line, key.Value)
		}
	}

	return nil
}
