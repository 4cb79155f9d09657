// Package grant describes what nodes may do in the namespaces of a storage.
package grant
