package generated

import (
	"strings"
	"text/template"

	"golang.org/x/crypto/bcrypt"
)

const (
	// hashVersion starts a bcrypt hash. Charts often replace it.
	hashVersion  = "$2a$"
	hashAlphabet = alphanumeric + "./"
)

// saltedFuncs returns the functions whose result stays for as long as their input does.
func (p *pass) saltedFuncs() template.FuncMap {
	return template.FuncMap{
		"bcrypt":     p.bcrypt,
		"encryptAES": p.encrypt,
		"htpasswd": func(user, password string) (string, error) {
			if strings.Contains(user, ":") {
				return "invalid username: " + user, nil
			}
			hash, err := p.bcrypt(password)
			return user + ":" + hash, err
		},
	}
}

func (p *pass) bcrypt(input string) (string, error) {
	password := p.substitute(input)
	args := digest(password)
	c, err := p.draw(kindHash, args, p.forms.callsIn(input), func(d draw) bool {
		// A recovered hash has no arguments yet.
		cost, _ := bcrypt.Cost([]byte(d.Value))
		return d.Args == args || d.Args == "" && cost == bcrypt.DefaultCost && bcrypt.CompareHashAndPassword([]byte(d.Value), []byte(password)) == nil
	}, func(c *call) error {
		if p.needs(c.Site) {
			c.value = value{Value: sprigFuncs["bcrypt"].(func(string) string)(password)}
		} else {
			c.value = value{Value: hashVersion + "10$" + randomString(alphanumeric, 53), Draft: true}
		}
		return nil
	})
	if err != nil {
		return "", err
	}
	c.alphabet = hashAlphabet
	return c.Value, nil
}

func (p *pass) encrypt(password, text string) (string, error) {
	if text == "" {
		return "", nil
	}
	inputs := p.forms.callsIn(password + "\n" + text)
	password, text = p.substitute(password), p.substitute(text)
	c, err := p.draw(kindCipher, digest(password, text), inputs, func(d draw) bool {
		defer func() { _ = recover() }() // Sprig panics on the padding that a wrong password gives.
		decrypted, err := sprigFuncs["decryptAES"].(func(string, string) (string, error))(password, d.Value)
		return err == nil && decrypted == text
	}, func(c *call) (err error) {
		c.Value, err = sprigFuncs["encryptAES"].(func(string, string) (string, error))(password, text)
		return err
	})
	if err != nil {
		return "", err
	}
	c.alphabet = alphanumeric + "+/"
	return c.Value, nil
}
