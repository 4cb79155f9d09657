package taskapi

import (
	"slices"

	"bcm/api/hiding"
	"bcm/api/model"
	"bcm/api/rest"
	"bcm/fsm"
)

// redactTask replaces the commands of a task for a user who may not see them.
func redactTask(c *rest.Call, _ *fsm.Task, shown *Task) {
	if c.Filter().SeesCommands() {
		return
	}

	for _, command := range []*[]string{&shown.Source.Command, &shown.Pre, &shown.Post} {
		if len(*command) > 0 {
			*command = []string{hiding.HiddenCommand}
		}
	}

	if shown.DrillCheck != "" {
		shown.DrillCheck = hiding.HiddenCommand
	}
}

// checkNotHidden refuses what [redactTask] has put in place of a command. An auditor's export would otherwise
// replace the real commands when an administrator applies it.
func checkNotHidden(source *model.Source, in *TaskOptionsInput) error {
	texts := slices.Concat(fsm.ValueOf(source).Command, fsm.ValueOf(in.Pre), fsm.ValueOf(in.Post))
	if slices.Contains(texts, hiding.HiddenCommand) || fsm.ValueOf(in.DrillCheck) == hiding.HiddenCommand {
		return fsm.Errorf(fsm.Invalid, "a command is %q, because this task was read by a user who may not see "+
			"its commands; read or export it again", hiding.HiddenCommand)
	}

	return nil
}
