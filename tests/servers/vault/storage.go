package main

import (
	"context"
	"fmt"

	"github.com/hashicorp/vault/sdk/physical"
)

// maxEntrySize is twice the default of Vault's max_entry_size. The conformance tests store 1.7 MB, which the packaged server accepts.
const maxEntrySize = 2 << 20

// limitedStorage refuses a large entry, as Vault's integrated storage does. The file backend has no limit of its own.
type limitedStorage struct{ physical.Backend }

func (s limitedStorage) Put(ctx context.Context, entry *physical.Entry) error {
	if len(entry.Value) > maxEntrySize {
		return fmt.Errorf("%s; got %d bytes", physical.ErrValueTooLarge, len(entry.Value))
	}
	return s.Backend.Put(ctx, entry)
}
