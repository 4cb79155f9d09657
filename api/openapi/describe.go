package openapi

import (
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// describeFields gives the properties of a struct's schema their descriptions: the comments above
// the fields, which make gen collects in descriptions.gen.go.
func describeFields(schema *huma.Schema, t reflect.Type) {
	for name, description := range fieldDescriptions(t) {
		property := schema.Properties[name]
		if property != nil && description != "" {
			property.Description = description
		}
	}
}

// fieldDescriptions returns the descriptions of a struct's fields by their JSON names. It includes
// the fields of embedded structs, unless the struct has a field of the same name itself.
func fieldDescriptions(t reflect.Type) map[string]string {
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct {
		return nil
	}

	typeName, _, _ := strings.Cut(t.Name(), "[") // without type arguments
	byName := make(map[string]string)
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name != "" || !field.Anonymous {
			byName[name] = descriptions[t.PkgPath()+"."+typeName+"."+field.Name]
			continue
		}

		for name, description := range fieldDescriptions(field.Type) {
			if _, shadowed := byName[name]; !shadowed {
				byName[name] = description
			}
		}
	}

	return byName
}
