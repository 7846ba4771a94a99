//go:build !linux

package main

import (
	"errors"
	"os"
)

var errNeedsLinux = errors.New("a cluster with a kubelet needs Linux")

func upConfined(string, options) error { return errNeedsLinux }

func prepareNamespaces(string) error { return errNeedsLinux }

func removeFolder(dir string) { os.RemoveAll(dir) }
