package config

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"bcm/spelling"

	"go.yaml.in/yaml/v3"
)

// section has the values of a section of a configuration file by key.
type section map[string]yaml.Node

// setFields sets the fields of a structure that a section of a configuration file has, and
// calls set with their keys. Keys without a value are skipped: all that is below them may be
// commented out. An unknown key leads to an error with the nearest known one.
func setFields(path string, from *yaml.Node, to reflect.Value, set func(key string)) error {
	var values section
	if err := decode(strings.TrimSuffix(path, "."), from, &values); err != nil {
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
			return fmt.Errorf("unknown key %q; did you mean %q?", path+key, path+nearest(key, slices.Sorted(maps.Keys(fields))))
		case value.ShortTag() == "!!null":
			continue
		case field.Kind() == reflect.Struct:
			if err := setFields(path+key+".", &value, field, set); err != nil {
				return err
			}
			continue
		case field.Kind() != reflect.String && value.Kind == yaml.ScalarNode:
			value.Tag, value.Style = "", 0 // templates put numbers in quotes
		}
		if err := decode(path+key, &value, field.Addr().Interface()); err != nil {
			return err
		}
		set(path + key)
	}
	return nil
}

// decode decodes the value of a key. Its errors have one line, for the log.
func decode(key string, value *yaml.Node, to any) error {
	err := value.Decode(to)
	if wrong, ok := errors.AsType[*yaml.TypeError](err); ok {
		err = errors.New(strings.Join(wrong.Errors, "; "))
	}
	if err != nil && key != "" {
		return fmt.Errorf("%s: %w", key, err)
	}
	return err
}

// nearest returns the word with the smallest edit distance.
func nearest(word string, words []string) string {
	return slices.MinFunc(words, func(a, b string) int {
		return spelling.Distance(word, a) - spelling.Distance(word, b)
	})
}
