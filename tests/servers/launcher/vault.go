package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
)

// vaultConfig configures the official Vault program. Its parameters are the folder, the address, the certificate and the key.
const vaultConfig = `disable_mlock = true
disable_clustering = true
api_addr = "https://%[2]s"
storage "file" {
  path = %[1]q
}
listener "tcp" {
  address = %[2]q
  tls_cert_file = %[3]q
  tls_key_file = %[4]q
}
`

func (p *plane) startVault() error {
	a, program := p.authority, p.options.programs.Vault
	data, listen, cert, key := a.path("vault"), freeAddress(), a.path("server.crt"), a.path("server.key")
	p.info.Vault = vault{URL: "https://" + listen, Audit: a.path("vault-audit.log")}
	if p.options.programs.IsPackaged {
		config := a.path("vault.hcl")
		if err := os.WriteFile(config, fmt.Appendf(nil, vaultConfig, data, listen, cert, key), 0o600); err != nil {
			return err
		}
		return p.add("vault", program, "server", "-config="+config).start()
	}
	arguments := []string{program, "-listen", listen, "-data", data, "-cert", cert, "-key", key}
	if p.options.standby {
		second := freeAddress()
		arguments = append(arguments, "-standby", second)
		p.info.Vault.Standby = "https://" + second
	}
	return p.add("vault", arguments...).start()
}

// initVault initializes and unseals Vault. It enables KV version 2 at secret/, version 1 at old/, two auth methods and the audit log.
func (p *plane) initVault() error {
	v := &p.info.Vault
	ready := func() error {
		_, err := p.callVault("GET", v.URL+"/v1/sys/seal-status", nil)
		return err
	}
	if err := p.processes["vault"].await(startupTimeout, ready); err != nil {
		return err
	}
	content, err := p.callVault("PUT", v.URL+"/v1/sys/init", map[string]any{"secret_shares": 1, "secret_threshold": 1})
	if err != nil {
		return err
	}
	var keys struct {
		Keys []string `json:"keys"`
		Root string   `json:"root_token"`
	}
	if err := json.Unmarshal(content, &keys); err != nil || len(keys.Keys) != 1 {
		return fmt.Errorf("unexpected response of Vault to init: %s", content)
	}
	v.Unseal, v.Token = keys.Keys[0], keys.Root
	// Unseal the standby only after the first node has become active.
	if err := p.unsealNode(v.URL); err != nil {
		return err
	}
	active := func() error {
		_, err := p.callVault("GET", v.URL+"/v1/sys/health", nil)
		return err
	}
	if err := p.processes["vault"].await(startupTimeout, active); err != nil {
		return err
	}
	for path, body := range map[string]any{
		"sys/mounts/secret":   map[string]any{"type": "kv", "options": map[string]string{"version": "2"}},
		"sys/mounts/old":      map[string]any{"type": "kv", "options": map[string]string{"version": "1"}},
		"sys/auth/approle":    map[string]any{"type": "approle"},
		"sys/auth/kubernetes": map[string]any{"type": "kubernetes"},
		"sys/audit/file": map[string]any{"type": "file",
			"options": map[string]string{"file_path": v.Audit, "log_raw": "true"}},
	} {
		if _, err := p.callVault("POST", v.URL+"/v1/"+path, body); err != nil {
			return err
		}
	}
	// AppRole creates its salt on first use. Create it here, so that concurrent tests cannot race for it.
	if _, err := p.callVault("POST", v.URL+"/v1/auth/approle/role/first", map[string]any{"token_ttl": "1s"}); err != nil {
		return err
	}
	// A new KV engine of version 2 refuses requests until it has prepared its storage.
	if err := p.processes["vault"].await(startupTimeout, p.probe(p.client, v.URL+"/v1/secret/config", v.Token)); err != nil {
		return err
	}
	return p.unsealNode(v.Standby)
}

// unseal unseals every sealed node of Vault.
func (p *plane) unseal() error {
	if !p.options.vault {
		return errors.New("cannot unseal: the servers were started without Vault")
	}
	for _, url := range []string{p.info.Vault.URL, p.info.Vault.Standby} {
		if err := p.unsealNode(url); err != nil {
			return err
		}
	}
	return nil
}

func (p *plane) unsealNode(url string) error {
	if url == "" {
		return nil
	}
	return p.processes["vault"].await(startupTimeout, func() error {
		_, err := p.callVault("PUT", url+"/v1/sys/unseal", map[string]string{"key": p.info.Vault.Unseal})
		return err
	})
}

// callVault sends JSON to Vault as root.
func (p *plane) callVault(method, url string, body any) ([]byte, error) {
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequest(method, url, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	request.Header.Set("X-Vault-Token", p.info.Vault.Token)
	return send(p.client, request)
}
