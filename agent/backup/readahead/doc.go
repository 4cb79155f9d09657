// Package readahead downloads ranges of packs before they are needed, so that a far connection stays full.
//
// A reader adds the ranges to a [Queue] in the order in which it will read them. The queue fetches as many as its
// window holds, and joins neighbours into one request. The window grows with each range that is read, and shrinks
// with each that is skipped. So a short read, or a restore whose files exist, downloads little in vain.
package readahead
