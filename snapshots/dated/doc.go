// Package dated reads the date in the name of a capture, by which the captures of one recurring job
// form a series.
package dated
