package rest

import "bcm/fsm/sesamdoc"

// Value is the decoded response of a server, which may have any type.
type Value struct{ Data any }

// Object is an object in a request or a response.
type Object = sesamdoc.Object

// Object returns the value if it is a JSON object, otherwise nil.
func (v Value) Object() Object {
	o, _ := v.Data.(map[string]any)
	return o
}
