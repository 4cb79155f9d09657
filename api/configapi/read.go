package configapi

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"bcm/api/rest"
	"bcm/fsm"
	"bcm/internal/spelling"
	"bcm/internal/textfile"
)

// entry is an object of the file.
type entry struct {
	fields object         // only those that the file has
	line   int            // where it begins
	lines  map[string]int // of its keys, also the empty ones, by their paths
}

// lineOf returns the line of a field, or of the nearest thing around it.
func (e *entry) lineOf(field string) int {
	for ; e != nil && field != ""; field = field[:max(0, strings.LastIndex(field, "."))] {
		if line := e.lines[field]; line > 0 {
			return line
		}
	}

	return cmp.Or(e, &entry{}).line
}

func mistake(n *yaml.Node, format string, args ...any) error {
	return fsm.Errorf(fsm.Invalid, "line %d: %s", n.Line, fmt.Sprintf(format, args...))
}

// readDocument returns the content of the only document of a file that is not empty.
func readDocument(text []byte) (content *yaml.Node, err error) {
	if err := textfile.CheckYAMLText(text); err != nil {
		return nil, err
	}

	for decoder := yaml.NewDecoder(bytes.NewReader(text)); ; {
		var document yaml.Node
		err := decoder.Decode(&document)

		switch {
		case errors.Is(err, io.EOF) && content == nil:
			return nil, errors.New("the file is empty; bcm export shows its form")
		case errors.Is(err, io.EOF):
			return content, cmp.Or(textfile.CheckYAMLSize(content), textfile.CheckYAMLLoss(text, content))
		case err != nil:
			return nil, textfile.ExplainYAML(text,
				fmt.Errorf("%w; if a text begins with a sign such as * or @, put it in quotes", err))
		case document.Content[0].ShortTag() == "!!null":
		case content != nil:
			return nil, errors.New("the file has several documents; join them, and remove the lines with ---")
		default:
			content = document.Content[0]
		}
	}
}

// readFile returns the entries of the sections that a file has.
func readFile(c *rest.Call, text string, prune bool) (map[*kind][]*entry, error) {
	content, err := readDocument([]byte(text))
	if err != nil {
		return nil, fsm.Errorf(fsm.Invalid, "%v", err)
	}

	var names []string
	for _, k := range kinds {
		names = append(names, k.section)
	}

	sections, err := readKeys(content, append(names, partialKey))
	if err != nil {
		return nil, err
	}

	partial := sections[partialKey]
	if prune && hasValue(partial) && partial.Value != "false" {
		return nil, mistake(partial, "some objects were hidden from the user who has exported this file, "+
			"so --prune would remove them; leave out --prune, or delete this line if the file is complete")
	}

	file := map[*kind][]*entry{}
	for _, k := range kinds {
		n := sections[k.section]
		if prune && k.key != "" && n != nil && !hasValue(n) {
			return nil, mistake(keyNode(content, k.section), "the section %s is empty; write \"%[1]s: []\" to "+
				"remove all of them, or delete the line to keep them", k.section)
		}

		if hasValue(n) {
			if file[k], err = k.readSection(c, n); err != nil {
				return nil, err
			}
		}
	}

	return file, nil
}

// readKeys returns the values of a mapping. It refuses unknown keys.
func readKeys(n *yaml.Node, known []string) (map[string]*yaml.Node, error) {
	if n = resolve(n); n.Kind != yaml.MappingNode {
		return nil, mistake(n, "write keys with values here, such as %q", known[0]+": …")
	}

	var values map[string]yaml.Node
	if err := n.Decode(&values); err != nil { // a key appears twice
		return nil, fsm.Errorf(fsm.Invalid, "%v", textfile.ExplainYAML(nil, err))
	}

	out := map[string]*yaml.Node{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		value := values[key]
		if !slices.Contains(known, key) {
			return nil, mistake(keyNode(n, key), "unknown key %q; did you mean %q?", key, spelling.Nearest(key, known))
		}

		out[key] = resolve(&value)
	}

	return out, nil
}

func hasValue(n *yaml.Node) bool { return n != nil && n.ShortTag() != "!!null" }

// keyNode returns a key of a mapping, or the mapping itself if the key was merged into it.
func keyNode(mapping *yaml.Node, key string) *yaml.Node {
	for pair := range slices.Chunk(mapping.Content, 2) {
		if pair[0].Value == key {
			return pair[0]
		}
	}

	return mapping
}

func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func (k *kind) readSection(c *rest.Call, n *yaml.Node) (entries []*entry, err error) {
	items := []*yaml.Node{n}
	if k.key != "" && n.Kind != yaml.SequenceNode {
		return nil, mistake(n, "%s is a list; begin each entry with \"- %s: …\"", k.section, k.key)
	} else if k.key != "" {
		items = n.Content
	}

	seen := map[string]int{}
	for _, item := range items {
		if err := c.CheckCaller(); err != nil {
			return nil, err
		}

		e := &entry{line: item.Line, lines: map[string]int{}}
		value, err := k.form.read(item, "", e.lines)
		if err != nil {
			return nil, err
		}

		e.fields = asObject(value)
		name := e.fields.text(k.key)
		switch {
		case k.key == "":
		case name == "":
			return nil, mistake(item, "this %s lacks the key %s", k.noun, k.key)
		case seen[name] > 0:
			return nil, mistake(item, "%s %s is in line %d already", k.noun, name, seen[name])
		}

		seen[name], entries = item.Line, append(entries, e)
	}

	return entries, nil
}

// read returns a value of the file, and notes the lines of its fields.
func (f *form) read(n *yaml.Node, path string, lines map[string]int) (any, error) {
	if f.fields == nil {
		return f.readValue(n, path)
	}

	var names []string
	for _, field := range f.fields {
		names = append(names, field.name)
	}

	values, err := readKeys(n, names)
	if err != nil {
		return nil, err
	}

	out := object{}
	for _, field := range f.fields {
		value := values[field.name]
		if value == nil {
			continue
		}

		below := strings.TrimPrefix(path+"."+field.name, ".")
		lines[below] = keyNode(resolve(n), field.name).Line
		if !hasValue(value) {
			continue
		}

		if out[field.name], err = field.read(value, below, lines); err != nil {
			return nil, err
		}
	}

	return out, nil
}
