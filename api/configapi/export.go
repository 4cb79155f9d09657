package configapi

import (
	"bytes"
	"cmp"
	"fmt"

	"go.yaml.in/yaml/v3"

	"bcm/api/rest"
	"bcm/fsm"
)

const yamlType = "application/yaml"

// partialKey marks an export from which objects may be hidden. Their absence must not remove them.
const partialKey = "partial"

// export sends the file. It leaves out the sections that the user may not read.
func export(c *rest.Call) error {
	var file bytes.Buffer
	if c.Filter().HidesAnything() {
		fmt.Fprintf(&file, "%s: true # this file has only what user %s may see\n\n", partialKey, c.User.Name)
	}

	for _, k := range kinds {
		section, err := k.encodeSection(c)
		if fsm.CodeOf(err) == fsm.Denied {
			fmt.Fprintf(&file, "# %s: you lack the right to read this section\n\n", k.section)
			continue
		}
		if err != nil {
			return err
		}
		if k.read != nil && len(section.Content) == 0 {
			continue
		}

		encoder := yaml.NewEncoder(&file)
		encoder.SetIndent(2)
		if err := cmp.Or(encoder.Encode(map[string]*yaml.Node{k.section: section}), encoder.Close()); err != nil {
			return err
		}

		file.WriteString("\n")
	}

	c.SetHeader("Content-Type", yamlType)
	_, err := c.Writer.Write(bytes.TrimSuffix(file.Bytes(), []byte("\n")))

	return err
}

func (k *kind) encodeSection(c *rest.Call) (*yaml.Node, error) {
	if k.key == "" {
		only, err := k.get(c, "")
		return k.form.encode(k.form.fill(only, nil), true), err
	}

	all, err := k.all(c)
	section := &yaml.Node{Kind: yaml.SequenceNode}
	for _, o := range all {
		n := k.form.encode(k.form.fill(o, nil), false)
		onlyName := len(n.Content) == 2
		if !onlyName || o["predefined"] != true {
			section.Content = append(section.Content, n)
		}
	}

	return section, err
}
