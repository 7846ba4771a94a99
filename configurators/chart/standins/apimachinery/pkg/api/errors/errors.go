// Package errors declares what Helm's own lookup, which never runs, needs to compile.
package errors

func IsNotFound(error) bool { return false }
