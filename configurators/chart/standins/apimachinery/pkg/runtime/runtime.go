// Package runtime declares the type of a field in Helm's release information.
package runtime

type Object any
