// Package model has what the areas of the API share about its objects: JSON types and their conversion
// to those of the state, names for ids, the slots of schedules, and the objects of SEP sesam servers as
// rows of the cluster.
package model
