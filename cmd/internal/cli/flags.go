package cli

import (
	"fmt"
	"os"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/internal/security/auth"
	"github.com/kamaitachi/kamaitachi/internal/security/certs"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

func usageError(format string, args ...any) error { return command.UsageError(format, args...) }

// choices sets the values of a flag that shells complete.
func choices(f *pflag.FlagSet, name string, values ...string) {
	f.Lookup(name).Annotations = map[string][]string{command.Choices: values}
}

// addrVariable is the environment variable with the default of -addr.
const addrVariable = "KAMAITACHI_ADDR"

// nodeAddress returns the value of addrVariable; "" = it is not set.
func nodeAddress(s Streams) string { return variable(s.Env, addrVariable) }

// variable returns the value of an environment variable; "" = it is not set.
func variable(env []string, name string) string {
	for _, entry := range env {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			return value
		}
	}
	return ""
}

// addrFlag defines -addr for a command that asks one node.
func addrFlag(f *pflag.FlagSet, s Streams, dst *string) {
	address := nodeAddress(s)
	if address == "" {
		address = client.DefaultAddress
	}
	f.StringVar(dst, "addr", address, "native `address` of a node, or several, comma separated: host:port, kama://host:port, or "+
		"kamas://host:port for TLS; the environment variable "+addrVariable+" overrides the default")
	f.Lookup("addr").DefValue = shownAddress(address)
	accessFlags(f)
}

// accessFlags defines the flags that say how a command gets in to nodes.
func accessFlags(f *pflag.FlagSet) {
	tokenFlag(f)
	tlsFlags(f)
	for _, name := range accessFlagNames {
		flag := f.Lookup(name)
		flag.Value = &recordedValue{Value: flag.Value}
	}
}

var accessFlagNames = []string{"token-file", "ca", "cert", "key", "insecure-skip-verify"}

// recordedValue keeps the text of a flag whose own value only has an effect.
type recordedValue struct {
	pflag.Value
	text string
}

func (r *recordedValue) Set(text string) error {
	r.text = text
	return r.Value.Set(text)
}

// accessArguments returns the flags of accessFlags that the user gave, for a suggested command.
// They are not quoted yet. They name files, so they contain no secret.
func accessArguments(f *pflag.FlagSet) (arguments []string) {
	for _, name := range accessFlagNames {
		flag := f.Lookup(name)
		value, isRecorded := flag.Value.(*recordedValue)
		switch {
		case !isRecorded || !flag.Changed:
		case flag.NoOptDefVal == "":
			arguments = append(arguments, "-"+name, value.text)
		case flag.NoOptDefVal == value.text:
			arguments = append(arguments, "-"+name)
		default:
			arguments = append(arguments, "-"+name+"="+value.text)
		}
	}
	return arguments
}

// tlsFlags defines the flags of TLS. They set the environment variables of this process in which
// the SDK finds its defaults.
func tlsFlags(f *pflag.FlagSet) {
	for _, v := range []struct{ flag, variable, usage string }{
		{"ca", certs.CAVariable, "use TLS, and trust the CA certificates in this `file` (default: the environment variable %s, or the " +
			"system's roots)"},
		{"cert", certs.CertVariable, "present the client certificate in this `file` (default: the environment variable %s)"},
		{"key", certs.KeyVariable, "`file` with the private key of -cert (default: the environment variable %s)"},
	} {
		f.Func(v.flag, fmt.Sprintf(v.usage, v.variable), func(file string) error { return os.Setenv(v.variable, file) })
	}
	f.BoolFunc("insecure-skip-verify", "use TLS without verifying the server's certificate", func(value string) error {
		return os.Setenv(certs.SkipVerifyVariable, value)
	})
}

// shownAddress returns a list of addresses without their credentials. It keeps the scheme that
// selects TLS, so that a suggested command reaches the same nodes.
func shownAddress(list string) string {
	addresses := credentials.List(list)
	for i, a := range addresses {
		const secure = "kamas://"
		addresses[i] = a[strings.LastIndexByte(a, '@')+1:]
		if strings.HasPrefix(a, secure) && addresses[i] != a {
			addresses[i] = secure + addresses[i]
		}
	}
	return strings.Join(addresses, ",")
}

// tokenFlag defines -token-file, which sets the variable of this process in which the SDK finds
// credentials: a token on the command line would be seen by every user of the machine.
func tokenFlag(f *pflag.FlagSet) {
	f.Func("token-file", "`file` with the token to authenticate with (default: the "+
		"environment variable "+credentials.Variable+", a token or USER:PASSWORD)",
		func(file string) error {
			token, err := auth.ReadToken(file)
			if err != nil {
				return err
			}
			return os.Setenv(credentials.Variable, token)
		})
}
