package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"bcm/internal/spelling"
)

// section has the values of a section of a configuration file by key.
type section map[string]yaml.Node

// synonyms has the right keys for names that other programs use. No spelling would lead to them.
var synonyms = map[string]string{
	"bucket":                           "storage.bucket",
	"storage.s3":                       "storage.bucket",
	"storage.bucket.bucket":            "storage.bucket.name",
	"storage.bucket.bucket_name":       "storage.bucket.name",
	"storage.bucket.host":              "storage.bucket.endpoint",
	"storage.bucket.url":               "storage.bucket.endpoint",
	"storage.bucket.path":              "storage.bucket.prefix",
	"storage.bucket.password":          "storage.bucket.secret_key_file",
	"storage.bucket.secret":            "storage.bucket.secret_key_file",
	"storage.bucket.secret_key":        "storage.bucket.secret_key_file",
	"storage.bucket.secret_access_key": "storage.bucket.secret_key_file",
	"storage.bucket.object_lock":       "storage.bucket.lock",
	"storage.bucket.lock_mode":         "storage.bucket.lock",
	"storage.bucket.retention":         "storage.bucket.lock_for",
}

// setFields sets the fields of a structure that a section of a configuration file has, and
// calls onKey with their keys. Keys without a value are skipped: everything below them may be
// commented out. An unknown key leads to an error with the nearest known one.
func setFields(path string, from *yaml.Node, to reflect.Value, onKey func(key string)) error {
	var values section
	if err := decodeSection(strings.TrimSuffix(path, "."), from, &values, to.Type()); err != nil {
		return err
	}

	fields := make(map[string]reflect.Value)
	for i := range to.NumField() {
		fields[to.Type().Field(i).Tag.Get("yaml")] = to.Field(i)
	}

	for _, key := range slices.Sorted(maps.Keys(values)) {
		value, field := values[key], fields[key]
		switch {
		case !field.IsValid():
			nearest := path + spelling.Nearest(key, slices.Sorted(maps.Keys(fields)))
			meant := cmp.Or(synonyms[path+key], keyInSection(path, key, to.Type()), nearest)
			return fmt.Errorf("unknown key %q; did you mean %q?", path+key, meant)
		case value.ShortTag() == "!!null":
			continue
		case field.Kind() == reflect.Struct:
			if err := setFields(path+key+".", &value, field, onKey); err != nil {
				return err
			}
			continue
		}

		if err := decodeValue(path+key, value, field.Addr().Interface()); err != nil {
			return err
		}

		onKey(path + key)
	}

	return nil
}

// decodeSection decodes the keys of a section, or of the whole file if name is empty. Its errors
// have one line, for the log.
func decodeSection(name string, from *yaml.Node, to *section, structure reflect.Type) error {
	err := from.Decode(to)
	if err == nil {
		return nil
	}

	if from.Kind == yaml.DocumentNode {
		from = from.Content[0]
	}

	first := structure.Field(0).Tag.Get("yaml")
	typeErr, _ := errors.AsType[*yaml.TypeError](err)

	switch {
	case from.Kind == yaml.MappingNode && typeErr != nil: // a key appears twice
		err = errors.New(strings.Join(typeErr.Errors, "; "))
	case from.Kind == yaml.MappingNode:
	case name == "":
		err = fmt.Errorf("line %d: write each setting as key: value, with a space after the colon", from.Line)
	default:
		err = fmt.Errorf("line %d: this is a section; write its keys indented below it, or as in %s: {%s: ...}",
			from.Line, name[strings.LastIndex(name, ".")+1:], first)
	}

	if name == "" {
		return err
	}

	return fmt.Errorf("%s: %w", name, err)
}

// keyInSection returns the path of a key that only lacks its indentation, or "".
func keyInSection(path, key string, parent reflect.Type) string {
	for section := range parent.Fields() {
		if section.Type.Kind() != reflect.Struct {
			continue
		}

		for field := range section.Type.Fields() {
			if field.Tag.Get("yaml") == key {
				return path + section.Tag.Get("yaml") + "." + key
			}
		}
	}

	return ""
}
