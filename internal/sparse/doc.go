// Package sparse writes files with holes in place of long runs of zeros.
package sparse
