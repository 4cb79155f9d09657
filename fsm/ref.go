package fsm

import "strings"

// A message takes an object instead of its name if access lists or limits can hide it. The error then knows which
// objects it names, and the API shows only those that the reader may see.

// Refs is a list of objects in a message.
type Refs []ObjectRef

// String joins the names with commas.
func (all Refs) String() string {
	names := make([]string, len(all))
	for i, o := range all {
		names[i] = o.Name
	}

	return strings.Join(names, ", ")
}

// Ref returns the client for a message.
func (c *Client) Ref() ObjectRef { return ObjectRef{Noun: ClientSchema.Name, ID: c.ID, Name: c.Name} }

// Ref returns the task for a message.
func (t *Task) Ref() ObjectRef { return ObjectRef{Noun: TaskSchema.Name, ID: t.ID, Name: t.Name} }

// Ref returns the schedule for a message.
func (s *Schedule) Ref() ObjectRef {
	return ObjectRef{Noun: ScheduleSchema.Name, ID: s.ID, Name: s.Name}
}

// Ref returns the repository for a message.
func (r *Repository) Ref() ObjectRef {
	return ObjectRef{Noun: RepositorySchema.Name, ID: r.ID, Name: r.Name}
}

// Ref returns the node for a message.
func (n *Node) Ref() ObjectRef { return ObjectRef{Noun: NodeSchema.Name, ID: n.ID, Name: n.Name} }
