package textfile

import (
	"bytes"
	"fmt"

	"go.yaml.in/yaml/v3"

	"bcm/internal/bytesize"
)

const (
	// maxExpanded limits the size of a document in which each alias is replaced by its value.
	maxExpanded = 16 << 20
	// valueOverhead is added to the length of each value, so that short ones count too.
	valueOverhead = 8

	// maxItems limits the lines and list items of a text. The parser needs about 300 bytes for each.
	maxItems = 500_000
	// maxKeys limits the keys of a mapping, because the decoder compares each with all others.
	maxKeys = 40_000
	// comparisonsPerByte is how many of these comparisons take as long as decoding a byte.
	comparisonsPerByte = 16
)

// CheckYAMLText returns an error if a text has so many values that parsing it would take too much memory.
func CheckYAMLText(text []byte) error {
	items := 0
	for _, mark := range []string{"\n", ",", "[", "{", "- -", "? ", "\u0085", "\u2028", "\u2029"} {
		items += bytes.Count(text, []byte(mark))
	}

	items += bytes.Count(text, []byte("\r")) - bytes.Count(text, []byte("\r\n"))
	if items > maxItems {
		return fmt.Errorf("the file has more than %d lines and list items; split it", maxItems)
	}

	return nil
}

// CheckYAMLSize returns an error if decoding a document would take far more memory than its text. An alias repeats a
// whole tree, and the decoder makes a message for each pair of equal keys.
func CheckYAMLSize(document *yaml.Node) error {
	_, err := expandedSizes{}.of(document, false)
	return err
}

// expandedSizes has the sizes of the nodes with an anchor that were read to their end.
type expandedSizes map[*yaml.Node]int

// of returns the size of a node. isShared says that an alias may repeat it.
func (sizes expandedSizes) of(n *yaml.Node, isShared bool) (int, error) {
	if n.Kind == yaml.AliasNode {
		size, isKnown := sizes[n.Alias]
		if !isKnown {
			return 0, fmt.Errorf("line %d: the alias *%s is a part of its own value; remove it", n.Line, n.Value)
		}

		return size, nil
	}

	if err := checkKeys(n); err != nil {
		return 0, err
	}

	size := len(n.Value) + valueOverhead
	isShared = isShared || n.Anchor != ""
	if isShared && n.Kind == yaml.MappingNode {
		keys := len(n.Content) / 2
		size += keys * keys / comparisonsPerByte
	}

	for _, child := range n.Content {
		childSize, err := sizes.of(child, isShared)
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

// checkKeys leaves a key that appears twice to the decoder, which knows what the key means.
func checkKeys(n *yaml.Node) error {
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
		if len(counts) > maxKeys {
			return fmt.Errorf("line %d: this value has more than %d keys; split it", n.Line, maxKeys)
		}
	}

	return nil
}
