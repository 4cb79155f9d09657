package main

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"bcm/api"
	"bcm/cmd/bcm/bcmtest"
	"bcm/testdata/released"
)

// surface is everything that programs and scripts may depend on.
type surface struct {
	Commands map[string][]string      `json:"commands"` // flags by command
	Routes   map[string]routeContract `json:"routes"`
}

type routeContract struct {
	Has   []string `json:"has"`   // parameters, and fields of requests and responses
	Needs []string `json:"needs"` // required fields of the request
}

// Programs that follow the manual or the API document of the latest release keep working: additions are allowed,
// removals fail the test.
func TestReleasedSurfaceIsKept(t *testing.T) {
	t.Parallel()

	var before surface
	bcmtest.Check(t, json.Unmarshal(released.Latest.Surface(t), &before))
	if len(before.Commands) < 100 || len(before.Routes) < 100 {
		t.Fatalf("%d commands and %d routes were released", len(before.Commands), len(before.Routes))
	}

	for _, loss := range before.lost(currentSurface(t)) {
		t.Error(loss)
	}
}

// The comparison reports every kind of incompatibility.
func TestSurfaceLosses(t *testing.T) {
	t.Parallel()

	before := surface{
		map[string][]string{"a b": {"--x", "--y"}, "gone": nil},
		map[string]routeContract{
			"GET /a":    {Has: []string{"200.id", "param q"}},
			"POST /a":   {Needs: []string{"name"}},
			"GET /gone": {},
		},
	}

	now := surface{
		map[string][]string{"a b": {"--y", "--z"}},
		map[string]routeContract{
			"GET /a":  {Has: []string{"200.id", "200.new"}},
			"POST /a": {Needs: []string{"name", "size"}},
		},
	}

	want := []string{
		"bcm a b has lost --x",
		"bcm gone is lost",
		"GET /a has lost param q",
		"GET /gone is lost",
		"POST /a needs size, which it did not need",
	}
	if got := before.lost(now); !slices.Equal(got, want) {
		t.Errorf("%q", got)
	}
}

// lost lists everything in s that now lacks.
func (s surface) lost(now surface) (losses []string) {
	for _, name := range slices.Sorted(maps.Keys(s.Commands)) {
		flags, ok := now.Commands[name]
		if !ok {
			losses = append(losses, "bcm "+name+" is lost")
			continue
		}

		for _, flag := range missing(s.Commands[name], flags) {
			losses = append(losses, "bcm "+name+" has lost "+flag)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(s.Routes)) {
		route, ok := now.Routes[name]
		if !ok {
			losses = append(losses, name+" is lost")
			continue
		}

		for _, part := range missing(s.Routes[name].Has, route.Has) {
			losses = append(losses, name+" has lost "+part)
		}

		for _, field := range missing(route.Needs, s.Routes[name].Needs) {
			losses = append(losses, name+" needs "+field+", which it did not need")
		}
	}

	return losses
}

// missing returns the elements of all that are not in some.
func missing(all, some []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { return slices.Contains(some, s) })
}

func currentSurface(t *testing.T) surface {
	t.Helper()
	s := surface{map[string][]string{}, map[string]routeContract{}}
	var visit func(path string, c *cobra.Command)
	visit = func(path string, c *cobra.Command) {
		c.InitDefaultHelpFlag()
		c.InitDefaultVersionFlag()
		flags := []string{}
		add := func(f *pflag.Flag) { flags = append(flags, "--"+f.Name) }
		c.InheritedFlags().VisitAll(add)
		c.LocalFlags().VisitAll(add)
		s.Commands[path] = flags

		for _, below := range c.Commands() {
			visit(strings.TrimPrefix(path+" "+below.Name(), ". "), below)
		}
	}

	visit(".", newRoot())

	doc, err := api.Document()
	bcmtest.Check(t, err)
	var d apiDocument
	bcmtest.Check(t, json.Unmarshal(doc, &d))

	for path, operations := range d.Paths {
		for method, op := range operations {
			s.Routes[strings.ToUpper(method)+" "+path] = d.contract(op)
		}
	}

	return s
}

// apiDocument has the parts of an OpenAPI document that matter here.
type apiDocument struct {
	Paths      map[string]map[string]apiOperation
	Components struct{ Schemas map[string]apiSchema }
}

type apiOperation struct {
	Parameters  []struct{ Name string }
	RequestBody apiBody
	Responses   map[string]apiBody
}

type apiBody struct {
	Content map[string]struct{ Schema apiSchema }
}

type apiSchema struct {
	Ref                     string `json:"$ref"`
	Properties              map[string]apiSchema
	Type                    any // a name, or a list of names
	Format, ContentEncoding string
	AdditionalProperties    json.RawMessage
	Required                []string
	Items                   *apiSchema
	AnyOf, OneOf, AllOf     []apiSchema
}

func (d *apiDocument) contract(op apiOperation) (c routeContract) {
	for _, p := range op.Parameters {
		c.Has = append(c.Has, "param "+p.Name)
	}

	for _, content := range op.RequestBody.Content {
		c.Has = d.fields(c.Has, "body", content.Schema, nil)
		c.Needs = append(c.Needs, d.resolve(content.Schema).Required...)
	}

	for status, answer := range op.Responses {
		for _, content := range answer.Content {
			if status != "default" {
				c.Has = d.fields(c.Has, status, content.Schema, nil)
			}
		}
	}

	return c
}

func (d *apiDocument) resolve(s apiSchema) apiSchema {
	if s.Ref == "" {
		return s
	}
	return d.Components.Schemas[s.Ref[strings.LastIndex(s.Ref, "/")+1:]]
}

// fields appends the paths of all fields below prefix. within has the enclosing schemas,
// because schemas may be recursive.
func (d *apiDocument) fields(all []string, prefix string, s apiSchema, within []string) []string {
	if s.Ref != "" {
		if slices.Contains(within, s.Ref) {
			return all
		}
		within = append(slices.Clone(within), s.Ref)
	}

	s = d.resolve(s)
	for _, option := range slices.Concat(s.AnyOf, s.OneOf, s.AllOf) {
		all = d.fields(all, prefix, option, within)
	}

	for name, field := range s.Properties {
		all = d.fields(append(all, prefix+"."+name), prefix+"."+name, field, within)
	}

	if s.Items != nil {
		all = d.fields(all, prefix+"[]", *s.Items, within)
	}

	return all
}
