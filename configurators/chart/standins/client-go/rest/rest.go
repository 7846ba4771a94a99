// Package rest declares what Helm's own lookup, which never runs, needs to compile.
package rest

type Config struct{}
