// Package gctuning makes the garbage collector run less often while the heap is small. It changes a
// setting of the whole process, so only package main uses it.
package gctuning
