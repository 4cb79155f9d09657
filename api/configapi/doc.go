// Package configapi changes many objects with one request: it exports the grid's settings as a YAML file, applies
// such a file, and updates many tasks. All changes are rehearsed first, so one mistake changes nothing.
package configapi
