package conf

import "fmt"

// TLS is [tls].
type TLS struct {
	CertFile, KeyFile string // "" = the ports are not encrypted
	ClientCAFile      string // "" = clients need no certificate
	CAFile            string // "" = what the system trusts
	MinVersion        TLSVersion
	// AllowPlaintext lets ports beyond loopback accept credentials without a certificate.
	AllowPlaintext bool
}

// WithoutListeners is an entry of LoadOptions.Set for a command that reads a node's file but opens
// no port, so that the command also works with the file of a node that is not upgraded yet.
const WithoutListeners = "tls.allow_plaintext=true"

// TLSVersion is a version of TLS, as a file has it.
type TLSVersion string

// The versions that are spoken.
const (
	TLS12 TLSVersion = "1.2"
	TLS13 TLSVersion = "1.3"
)

func (t *TLS) keys() []Key {
	return []Key{
		{Name: "cert_file", Default: "", Doc: "Certificate (PEM) of this program, followed by any intermediate certificates. Setting it " +
			"enables TLS on all ports and on connections to nodes. The files in this section are reloaded when they change. Empty = " +
			"no encryption.",
			setting: textSetting{&t.CertFile, false, "a file"}},
		{Name: "key_file", Default: "", Doc: "Private key (PEM) of `cert_file`.", setting: textSetting{&t.KeyFile, false, "a file"}},
		{Name: "ca_file", Default: "", Doc: "CA certificates (PEM) used to verify the certificates of nodes. On a gateway it enables " +
			"TLS to nodes even without `cert_file`; on a node it has no effect without `cert_file`. Empty = the system's trusted CAs.",
			setting: textSetting{&t.CAFile, false, "a file"}},
		{Name: "client_ca_file", Default: "", Doc: "CA certificates (PEM) used to verify client certificates; gateways and other nodes " +
			"are clients too. Empty = no client certificate is required.",
			setting: textSetting{&t.ClientCAFile, false, "a file"}},
		{Name: "min_version", Default: string(TLS12), Doc: "Minimum TLS version.",
			setting: choiceSetting[TLSVersion]{&t.MinVersion, []TLSVersion{TLS12, TLS13}}},
		{Name: "allow_plaintext", Default: "false", Doc: "Allow `[auth] users_file` on a non-loopback address without `cert_file`. " +
			"Credentials and data then cross the network unencrypted, so set it only behind a TLS proxy or on a trusted network.",
			setting: boolSetting{&t.AllowPlaintext}},
	}
}

// On reports whether nodes speak TLS, as clients of the cluster see it.
func (t *TLS) On() bool { return t.CertFile != "" || t.CAFile != "" }

// Encrypted reports whether the program speaks TLS: at its ports, or as a gateway with its nodes.
func (c *Config) Encrypted() bool {
	return c.TLS.CertFile != "" || c.Server.Mode == Gateway && c.TLS.On()
}

// Validate checks every value, and that certificate and key are given together.
func (t *TLS) Validate() error {
	if err := checkBounds("tls", t.keys()); err != nil {
		return err
	}
	conflict := func(key, value, what string) error {
		return &Error{Section: "tls", Key: key, Value: value, Err: fmt.Errorf("%w: %s", ErrConflict, what)}
	}
	switch {
	case t.CertFile != "" && t.KeyFile == "":
		return conflict("key_file", "", "cert_file is set; specify the file with its private key")
	case t.KeyFile != "" && t.CertFile == "":
		return conflict("cert_file", "", "key_file is set; specify the file with its certificate")
	case t.ClientCAFile != "" && t.CertFile == "":
		return conflict("client_ca_file", t.ClientCAFile, "client certificates require TLS, which is off without cert_file and key_file")
	}
	return nil
}
