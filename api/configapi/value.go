package configapi

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"bcm/fsm"
	"bcm/fsm/calendar"
	"bcm/fsm/spec"
	"bcm/fsm/table"
	"bcm/internal/bytesize"
)

// readValue reads a value with the type of its description, so that a name such as 2024 or a label such as "no"
// needs no quotes. It also takes the forms of the flags.
func (f *form) readValue(n *yaml.Node, path string) (any, error) {
	var value any
	var err error

	switch f.sample.(type) {
	case []calendar.Rule:
		value, err = readItems(n, spec.ParseRules)
	case []fsm.Bandwidth:
		value, err = readItems(n, spec.ParseLimits)
	case spec.Bytes:
		value, err = bytesize.Parse(n.Value)
	case table.Time:
		value, err = readTime(n)
	default:
		return f.readPlain(n, path)
	}

	if err == nil {
		value, err = asJSON(value)
	}
	if err != nil {
		return nil, mistake(n, "%s: %v", path, err)
	}

	return value, nil
}

// readItems reads one item or a list of them. Each has keys, as in the export, or is a text, as in a flag.
func readItems[T any](n *yaml.Node, parse func([]string) ([]T, error)) ([]any, error) {
	items, all := []*yaml.Node{n}, []any{}
	if n.Kind == yaml.SequenceNode {
		items = n.Content
	}

	for _, item := range items {
		var keys map[string]any
		if item = resolve(item); item.Kind != yaml.ScalarNode {
			if err := item.Decode(&keys); err != nil {
				return nil, errors.New("each item must be a text as for the flag, or have keys as in bcm export")
			}

			all = append(all, keys)
			continue
		}

		parsed, err := parse([]string{item.Value})
		if err != nil {
			return nil, err
		}

		for _, one := range parsed {
			all = append(all, one)
		}
	}

	return all, nil
}

func readTime(n *yaml.Node) (string, error) {
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if at, err := time.Parse(layout, n.Value); err == nil {
			return at.UTC().Format(time.RFC3339Nano), nil
		}
	}

	return "", fmt.Errorf("%q: write a time as 2026-01-31 or 2026-01-31T18:00:00Z", n.Value)
}

func (f *form) readPlain(n *yaml.Node, path string) (any, error) {
	to, wanted := any(new(any)), "a whole number"
	switch f.usual.(type) {
	case string:
		to, wanted = new(string), "a single text"
	case bool:
		to, wanted = new(bool), "true or false"
	case map[string]any:
		if pairs, ok := readPairs(n); ok {
			return pairs, nil
		}
		to, wanted = new(map[string]string), "keys with values, such as {team: shop}"
	case []any:
		to, wanted = new([]string), "a list, such as [a, b]; if an item has brackets or a colon, put it in quotes"
	default:
		number, err := strconv.Atoi(n.Value) // YAML would read 010 as 8
		if err == nil || n.Value == "auto" && f.name == "max_reads" {
			return float64(number), nil
		}
	}

	err := n.Decode(to)
	days, isList := to.(*[]string)
	if isList && f.name == "weekdays" && len(*days) > 0 {
		*days = spec.ExpandWeekdays(strings.ToLower(strings.Join(*days, ",")))
	}

	value, failure := asJSON(to)
	if err != nil || failure != nil {
		return nil, mistake(n, "%s must be %s", path, wanted)
	}

	return value, nil
}

// readPairs reads labels in the form [team=shop].
func readPairs(n *yaml.Node) (map[string]any, bool) {
	pairs := map[string]any{}
	for _, item := range n.Content {
		name, value, ok := strings.Cut(resolve(item).Value, "=")
		if !ok || pairs[name] != nil {
			return nil, false
		}
		pairs[name] = value
	}

	return pairs, n.Kind == yaml.SequenceNode
}
