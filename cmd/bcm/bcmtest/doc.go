// Package bcmtest provides test helpers for the packages of bcm: files, a saved cluster, and
// a network of their own. Only tests import it.
package bcmtest
