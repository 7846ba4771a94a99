// Package kubernetes is empty. Helm imports it to find client-go's version in the build information.
package kubernetes
