package sesamclient

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bcm/internal/advice"

	"bcm/fsm"
	"bcm/fsm/sesamdoc"
)

// Obstacle is a reason why a definition can't be copied to any other server as it is.
type Obstacle struct {
	Why    string
	Choice Choice // that overcomes it; "" if none does
	task   string // "" if it concerns the whole client
}

// Obstacles returns the obstacles in the definition of a client, sorted by their reasons.
func (in *Inventory) Obstacles(d fsm.Definition) (all []Obstacle) {
	if len(d.Unread) > 0 {
		why := fmt.Sprintf("the %s of %s could not be read; see bcm server check %s",
			strings.Join(d.Unread, ", "), in.name, advice.Quote(in.name))
		return []Obstacle{{Why: why}}
	}

	add := func(o fsm.DefinedObject, task string, forEvent Choice) {
		for _, one := range []Obstacle{obstacleIn(d, o), in.obstacleInLists(o)} {
			one.task, one.Choice = task, cmp.Or(forEvent, one.Choice)
			if one.Choice == SameClient {
				one.Choice += d.Of(fsm.ServerClient)[0].Name
			}
			if one.Why != "" {
				all = append(all, one)
			}
		}
	}

	for _, o := range d.Objects {
		switch o.Kind {
		case fsm.ServerSchedule: // it counts with its events
			if in.t.ReplaysBefore(16) {
				add(o, "", "")
			}
		case fsm.ServerTask:
			add(o, o.Name, "")
			if o.StartsOutside {
				why := "task " + o.Name + " has backups that no event explains; a command event or script may start it"
				all = append(all, Obstacle{why, DropOutsideStarts, o.Name})
			}
		case fsm.ServerEvent:
			add(o, o.Parent, choiceForEvent(d, o))
			if schedule := scheduleOf(d, o); schedule != nil {
				add(*schedule, o.Parent, choiceForEvent(d, o))
			}
		default:
			add(o, "", "")
		}
	}

	slices.SortStableFunc(all, func(a, b Obstacle) int { return strings.Compare(a.Why, b.Why) })
	return all
}

func obstacleIn(d fsm.Definition, o fsm.DefinedObject) Obstacle {
	doc := sesamdoc.Parse(o.Doc)
	_, references := doc.Portable()
	mode, schedule := strings.ToUpper(doc.Name("accessMode")), doc.Name("scheduleName")
	what := string(o.Kind) + " " + o.Name

	switch {
	case o.Kind == fsm.ServerPool || o.Kind == fsm.ServerCommandEvent:
	case doc == nil:
		why := what + " has a secret or is very large, so bcm has no whole copy of it"
		return Obstacle{Why: why, Choice: SameClient}
	case mode == "PROXY" || mode == "VIRTUAL":
		return Obstacle{Why: "it is a " + mode + " client, which needs a data mover", Choice: SameClient}
	case len(references) > 0:
		why := what + " refers to another object of its server in " + strings.Join(references, ", ")
		return Obstacle{Why: why, Choice: DropReferences}
	case o.Kind == fsm.ServerClient && o.Parent == "":
		return Obstacle{Why: "its location is unknown", Choice: SameClient}
	case followsCalendar(doc):
		return Obstacle{Why: what + " follows a calendar, which bcm can't read"}
	case o.Kind == fsm.ServerEvent && isBlocking(doc):
		return Obstacle{Why: "task " + o.Parent + " has a blocking event"}
	case schedule != "" && d.Find(fsm.ServerSchedule, schedule) == nil:
		return Obstacle{Why: "its schedule " + schedule + " is unknown"}
	}

	return Obstacle{}
}

// choiceForEvent returns the choice that leaves an event behind, or "" if it can be copied.
func choiceForEvent(d fsm.Definition, event fsm.DefinedObject) Choice {
	doc, schedule := sesamdoc.Parse(event.Doc), scheduleOf(d, event)
	lacksSchedule := schedule == nil && doc.Name("scheduleName") != ""

	switch {
	case isBlocking(doc):
		return DropBlocks
	case lacksSchedule || followsCalendar(sesamdoc.Parse(fsm.ValueOf(schedule).Doc)):
		return DropCalendars
	}

	return ""
}

func scheduleOf(d fsm.Definition, event fsm.DefinedObject) *fsm.DefinedObject {
	return d.Find(fsm.ServerSchedule, sesamdoc.Parse(event.Doc).Name("scheduleName"))
}

func followsCalendar(schedule sesamdoc.Object) bool {
	return strings.Contains(strings.ToUpper(schedule.Name("pBase")), "CAL")
}

// isBlocking also takes an event for a blocking one that looks like it, because a server may not show the mark.
func isBlocking(event sesamdoc.Object) bool {
	return event.Bool("suppress", event.Name("mediaPool") == "" && event.Number("priority") > 1)
}

// obstacleInLists says why the entries of an object can't form one list.
func (in *Inventory) obstacleInLists(o fsm.DefinedObject) Obstacle {
	for _, denial := range o.Entries {
		if denial.Right == fsm.UnreadableList {
			why := fmt.Sprintf("an access list of %s %s can't be understood", o.Kind, o.Name)
			return Obstacle{Why: why, Choice: SameClient}
		}

		for _, grant := range o.Entries {
			if in.contradict(o.Entries, denial, grant) {
				why := fmt.Sprintf("the access lists of %s %s contradict: one denies %s, another allows %s",
					o.Kind, o.Name, subjectText(denial), subjectText(grant))
				return Obstacle{Why: why, Choice: DropGrants}
			}
		}
	}

	return Obstacle{}
}

// contradict reports whether two of an object's entries overlap, and no list has them side by side.
func (in *Inventory) contradict(all []fsm.DefinedEntry, denial, grant fsm.DefinedEntry) bool {
	isBeside := func(e fsm.DefinedEntry) bool { return e.Right == denial.Right && e.List == grant.List }
	overlap := denial.Right.Denies() && grant.Right.Grants() && in.overlaps(denial, grant)

	return overlap && !slices.ContainsFunc(all, isBeside)
}

// checkObstacles blocks the move for each obstacle that no choice overcomes.
func (p *Plan) checkObstacles() {
	for _, o := range p.from.Obstacles(p.definition) {
		concernsPresent := o.task == "" || p.isMadeByHand(o.task)
		switch {
		case p.usesPresentClient() && concernsPresent && o.Choice != "":
		case strings.HasPrefix(o.Choice, SameClient) && p.hasChosen(o.Choice):
			p.block("%s; create it on %s first", o.Why, p.to.name)
		default:
			p.blockUnless(o.Choice, "%s", o.Why)
		}
	}
}
