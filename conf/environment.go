package conf

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
)

// serviceLinkSchemes begin the values of variables that Kubernetes and Docker links set with names
// ending in _PORT: a service named kamaitachi-server sets
// KAMAITACHI_SERVER_PORT=tcp://10.0.0.1:8080. No key accepts such a value.
var serviceLinkSchemes = []string{"tcp://", "udp://", "sctp://"}

// serviceLinkName matches the names of the other variables that such a service sets.
// A Docker link also passes on the variables of its container, after _ENV_.
var serviceLinkName = regexp.MustCompile(`_(SERVICE_HOST|SERVICE_PORT(_[A-Z0-9_]+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_[A-Z_]+)?|ENV_.+)$`)

// dockerLinkName matches the variable that holds the name of a Docker link, such as
// KAMAITACHI_SERVER_NAME=/web/db.
var dockerLinkName = regexp.MustCompile(`^[^=]+_NAME=/[^/]+/[^/]+$`)

// askersVariables are for commands like `kamaitachi query`: how to reach a node. They belong to no
// key.
var askersVariables = []string{"KAMAITACHI_ADDR", "KAMAITACHI_URLS", credentials.Variable, "KAMAITACHI_TLS_SKIP_VERIFY"}

// env reads the values of the environment. A variable that begins with a section's name must name a
// key, as in a file. Any other unknown variable causes only a warning, because other programs set
// such names too. Variables that Kubernetes and Docker set for a service are ignored with one
// warning.
func (l *loader) env(environ []string) {
	var links []string // names of variables that a service sets
	for _, entry := range environ {
		name, value, _ := strings.Cut(entry, "=")
		if !strings.HasPrefix(name, envPrefix) || slices.Contains(askersVariables, name) {
			continue
		}
		i := slices.IndexFunc(l.keys, func(k Key) bool { return k.envName() == name })
		switch {
		case isServiceLink(value) && i >= 0:
			l.c.Warnings = append(l.c.Warnings, fmt.Sprintf("environment %s = %q is ignored: Kubernetes or Docker set it for a service "+
				"of that name; %s keeps its value", name, shorten(value), l.keys[i].id()))
		case i >= 0:
			k := &l.keys[i]
			l.assign(k.Section, k.Name, value, origin{source: "environment " + name, shown: "environment " + name})
		case isServiceLink(value) || serviceLinkName.MatchString(name) || dockerLinkName.MatchString(entry):
			links = append(links, shorten(name))
		case slices.ContainsFunc(l.keys, func(k Key) bool { return strings.HasPrefix(name, envPrefix+strings.ToUpper(k.Section)+"_") }):
			near := closest(name, l.keys, (*Key).envName)
			l.fault(&Error{Source: "environment " + oneLine(name), Err: fmt.Errorf("%w; did you mean %s?", ErrUnknownKey, near.envName())})
		default:
			near := closest(name, l.keys, (*Key).envName)
			l.c.Warnings = append(l.c.Warnings,
				fmt.Sprintf("environment %s matches no key; did you mean %s?", shorten(name), near.envName()))
		}
	}
	if len(links) > 0 {
		l.c.Warnings = append(l.c.Warnings, fmt.Sprintf("environment: ignored %d service variables, starting with %s; set "+
			"enableServiceLinks: false in the pod spec to stop Kubernetes from setting them", len(links), links[0]))
	}
}

// isServiceLink reports whether a value is the address of a service instead of one that an operator
// has set.
func isServiceLink(value string) bool {
	return slices.ContainsFunc(serviceLinkSchemes, func(scheme string) bool {
		return len(value) >= len(scheme) && strings.EqualFold(value[:len(scheme)], scheme)
	})
}
