// Package spelling compares words, to suggest the right one after a typing error.
package spelling
