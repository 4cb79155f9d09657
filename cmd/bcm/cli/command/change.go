package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"bcm/api/client"
	"bcm/cmd/bcm/cli/format"
	"bcm/cmd/bcm/cli/usage"
)

// Update changes fields of an object.
func Update[P any, B comparable](
	a *App,
	cmd *cobra.Command,
	call BodyMethod[P, B],
	noun, ref string,
	body B,
	o *Output,
) error {
	if err := CheckChange(cmd, body); err != nil {
		return err
	}

	data, err := Read(call(a.API(), cmd.Context(), ref, nil, body))
	if err != nil {
		return err
	}

	return o.Write(cmd, data, "%s %s is changed", noun, ref)
}

// Action describes a command that sends a fixed request about one object.
type Action struct {
	Use     string // "enable USER"
	Short   string
	Request Request
	Done    string // the new state in the message: "enabled"
}

// Act returns a command that sends a fixed request about one object.
func Act(a *App, s Action) *cobra.Command {
	var o Output
	_, argument, _ := strings.Cut(s.Use, " ")
	cmd := &cobra.Command{
		Use:   s.Use,
		Short: s.Short,
		Args:  usage.Args(argument),
		RunE: func(cmd *cobra.Command, args []string) error {
			data, err := Read(s.Request(cmd.Context(), a.API(), args[0]))
			if err != nil {
				return err
			}
			return o.Write(cmd, data, "%s %s is %s", strings.ToLower(argument), args[0], s.Done)
		},
	}

	o.Flags(cmd)
	return cmd
}

// Removal describes a command that deletes objects.
type Removal struct {
	Noun     string // "node"
	Use      string // "remove" when empty
	Short    string
	Question string // what to confirm, with %s for the objects; "remove NODE" when empty
	Done     string // the new state in the message; "removed" when empty
	Request  Request
	// Warn returns a warning to print before the confirmation; may be nil.
	Warn func(cmd *cobra.Command, g *Grid, refs []string) (string, error)
	// Check is an additional check before each deletion; may be nil.
	Check func(cmd *cobra.Command, g *Grid, ref string) error
	// Leftovers describes what an object leaves behind. It is called before the deletion; may be
	// nil.
	Leftovers func(cmd *cobra.Command, g *Grid, ref string) string
	// Undo says on a terminal how to get a deleted object back, in a whole line or none; may be nil.
	Undo func(cmd *cobra.Command, g *Grid, ref string) string
}

// Remove returns a command that asks for confirmation and deletes objects one after the
// other, until the first error.
func Remove(a *App, m Removal) *cobra.Command {
	var o Output
	var yes bool
	argument := strings.ToUpper(m.Noun) + "..."
	cmd := &cobra.Command{
		Use:   cmp.Or(m.Use, "remove") + " " + argument,
		Short: cmp.Or(m.Short, "Remove a "+m.Noun),
		Args:  usage.Args(argument),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := m.warn(a, cmd, yes, args); err != nil {
				return err
			}

			err := a.Confirm(cmd, yes, cmp.Or(m.Question, "remove "+m.Noun+" %s"), strings.Join(args, ", "))
			if err != nil {
				return err
			}

			g, err := a.Grid()
			if err != nil {
				return err
			}

			for _, ref := range args {
				if err := m.remove(cmd, g, ref, o); err != nil {
					return err
				}
				if m.Undo != nil && a.IsTerminal(cmd.InOrStdin()) {
					fmt.Fprint(cmd.ErrOrStderr(), m.Undo(cmd, g, ref))
				}
			}

			return nil
		},
	}

	YesFlag(cmd, &yes)
	o.Flags(cmd)
	return cmd
}

// warn prints the warning, if somebody can read it before answering.
func (m Removal) warn(a *App, cmd *cobra.Command, yes bool, refs []string) error {
	if m.Warn == nil || yes || !a.IsTerminal(cmd.InOrStdin()) {
		return nil
	}

	g, err := a.Grid()
	if err != nil {
		return err
	}

	text, err := m.Warn(cmd, g, refs)
	if err == nil && text != "" {
		fmt.Fprintln(cmd.ErrOrStderr(), format.Line(text))
	}

	return err
}

// remove deletes one object.
func (m Removal) remove(cmd *cobra.Command, g *Grid, ref string, o Output) error {
	if m.Check != nil {
		if err := m.Check(cmd, g, ref); err != nil {
			return err
		}
	}

	done := cmp.Or(m.Done, "removed")
	if m.Leftovers != nil {
		done = strings.TrimSuffix(done+"; "+m.Leftovers(cmd, g, ref), "; ")
	}

	data, err := Read(m.Request(cmd.Context(), g.API, ref))
	if err != nil {
		return err
	}

	var kept client.Kept
	if json.Unmarshal(data, &kept) == nil && kept.Message != "" {
		return o.Write(cmd, data, "%s", kept.Message)
	}

	return o.Write(cmd, data, "%s %s is %s", m.Noun, ref, done)
}
