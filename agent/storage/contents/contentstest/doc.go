// Package contentstest is a model of the copies of one repository, for tests of the rules of package contents and
// of the cluster. Blobs are only names.
package contentstest
