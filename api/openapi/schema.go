package openapi

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// publishedRegistry contains the schemas as the OpenAPI document shows them. The API validates
// requests with the original schemas, which allow neither additional fields nor null.
type publishedRegistry struct {
	huma.Registry
	schemas map[string]*huma.Schema
}

func (p publishedRegistry) MarshalJSON() ([]byte, error) { return json.Marshal(p.schemas) }

// publishedSchemas returns the schemas that operations use. Schemas of responses allow additional
// fields: newer versions may add some, and strict clients would fail otherwise.
func (d *Document) publishedSchemas() publishedRegistry {
	out := publishedRegistry{d.doc.Components.Schemas, map[string]*huma.Schema{}}
	for _, r := range d.routes {
		op := d.operation(r)
		for _, answer := range op.Responses {
			out.addContent(answer.Content, true)
		}
	}

	for _, r := range d.routes {
		if op := d.operation(r); op.RequestBody != nil {
			out.addContent(op.RequestBody.Content, false)
		}
	}

	return out
}

func (p publishedRegistry) addContent(content map[string]*huma.MediaType, extensible bool) {
	for _, media := range content {
		p.add(media.Schema, extensible)
	}
}

// add publishes s and all named schemas that it refers to.
func (p publishedRegistry) add(s *huma.Schema, extensible bool) {
	if s == nil {
		return
	}

	name := s.Ref[strings.LastIndex(s.Ref, "/")+1:]
	if name != "" && p.schemas[name] == nil {
		shown := *p.SchemaFromRef(s.Ref)
		if shown.AdditionalProperties == false && extensible {
			shown.AdditionalProperties = nil
		}

		shown.Properties = withNullableObjects(p.TypeFromRef(s.Ref), shown.Properties)
		p.schemas[name] = &shown
		p.add(&shown, extensible)
	}

	for _, part := range subschemas(s) {
		p.add(part, extensible)
	}
}

// withNullableObjects returns the properties of a type, and allows null for optional objects that
// are always present. huma does so only for simple values.
func withNullableObjects(t reflect.Type, properties map[string]*huma.Schema) map[string]*huma.Schema {
	if t == nil || t.Kind() != reflect.Struct {
		return properties
	}

	out := map[string]*huma.Schema{}
	for name, p := range properties {
		out[name] = p
	}

	for _, f := range reflect.VisibleFields(t) {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		p := out[name]
		if p == nil || p.Ref == "" || f.Type.Kind() != reflect.Pointer || strings.Contains(options, "omitempty") {
			continue
		}

		out[name] = &huma.Schema{Description: p.Description, OneOf: []*huma.Schema{{Ref: p.Ref}, {Type: "null"}}}
	}

	return out
}

// subschemas returns the schemas directly inside another one.
func subschemas(s *huma.Schema) []*huma.Schema {
	var out []*huma.Schema
	for _, p := range s.Properties {
		out = append(out, p)
	}

	if more, ok := s.AdditionalProperties.(*huma.Schema); ok {
		out = append(out, more)
	}
	if s.Items != nil {
		out = append(out, s.Items)
	}

	return append(out, s.OneOf...)
}

// Finish completes huma's schemas after the last operation was added. It adds the descriptions of
// fields, and declares that lists are never null in this API.
func (d *Document) Finish() {
	registry := d.doc.Components.Schemas
	for name, s := range registry.Map() {
		describeFields(s, registry.TypeFromRef(schemaPrefix+name))
		markPlainFields(s, registry.TypeFromRef(schemaPrefix+name))
		forbidNullArrays(s)
	}
}

// markPlainFields keeps fields with the tag client:"plain" from becoming pointers in the Go client. They were
// released as required, and have become optional.
func markPlainFields(s *huma.Schema, t reflect.Type) {
	if t == nil || t.Kind() != reflect.Struct {
		return
	}

	for f := range t.Fields() {
		if name, _, _ := strings.Cut(f.Tag.Get("json"), ","); f.Tag.Get("client") == "plain" {
			s.Properties[name].Extensions = map[string]any{"x-go-type-skip-optional-pointer": true}
		}
	}
}

func forbidNullArrays(s *huma.Schema) {
	if s.Type == huma.TypeArray {
		s.Nullable = false
	}

	for _, p := range subschemas(s) {
		forbidNullArrays(p)
	}
}

// Content documents an answer with these media types.
func Content(kinds string) map[string]*huma.MediaType {
	out := map[string]*huma.MediaType{}
	for kind := range strings.SplitSeq(kinds, ", ") {
		switch {
		case strings.HasSuffix(kind, "json"):
			out[kind] = &huma.MediaType{Schema: &huma.Schema{Type: huma.TypeObject}}
		case kind != "":
			out[kind] = &huma.MediaType{Schema: &huma.Schema{Type: huma.TypeString}}
		}
	}

	return out
}

// UnknownField reports whether a field in the body of an operation is not in its schema. If so, it
// also returns the fields that the schema has there.
func (d *Document) UnknownField(op *huma.Operation, location string) (known []string, unknown bool) {
	parts := strings.Split(location, ".")
	if op == nil || op.RequestBody == nil || len(parts) < 2 || parts[0] != "body" {
		return nil, false
	}

	media := op.RequestBody.Content["application/json"]
	if media == nil {
		return nil, false
	}

	schema := d.resolve(media.Schema)
	for _, part := range parts[1 : len(parts)-1] {
		name, _, inArray := strings.Cut(part, "[")
		if schema == nil || schema.Properties[name] == nil {
			return nil, false
		}

		schema = d.resolve(schema.Properties[name])
		if inArray && schema != nil {
			schema = d.resolve(schema.Items)
		}
	}

	last := parts[len(parts)-1]
	hasFixedFields := schema != nil && schema.Properties != nil && schema.AdditionalProperties == false
	if !hasFixedFields || schema.Properties[last] != nil {
		return nil, false
	}

	for name := range schema.Properties {
		known = append(known, name)
	}

	slices.Sort(known)
	return known, true
}

// resolve returns the schema that a reference leads to.
func (d *Document) resolve(s *huma.Schema) *huma.Schema {
	if s != nil && s.Ref != "" {
		return d.doc.Components.Schemas.SchemaFromRef(s.Ref)
	}
	return s
}
