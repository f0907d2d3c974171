package conf

import (
	"strings"
	"testing"
)

// serviceVariables returns what Kubernetes sets in every pod for a service of that name with the
// ports 8080 (named http) and 53 (UDP), and what a Docker link of that alias sets.
func serviceVariables(service string) []string {
	name := strings.ToUpper(strings.ReplaceAll(service, "-", "_"))
	var env []string
	for _, v := range []string{
		"_SERVICE_HOST=10.0.0.1", "_SERVICE_PORT=8080", "_SERVICE_PORT_HTTP=8080", "_PORT=tcp://10.0.0.1:8080",
		"_PORT_8080_TCP=tcp://10.0.0.1:8080", "_PORT_8080_TCP_PROTO=tcp", "_PORT_8080_TCP_PORT=8080",
		"_PORT_8080_TCP_ADDR=10.0.0.1", "_PORT_53_UDP=udp://10.0.0.1:53", "_PORT_53_UDP_PORT=53", "_NAME=/web/db", "_ENV_PATH=/bin",
		"_PORT_9000_TCP_PORT_START=9000", "_PORT_9000_TCP_END=tcp://10.0.0.1:9100",
	} {
		env = append(env, name+v)
	}
	return env
}

func TestEnvironmentOfAServiceStopsNoStart(t *testing.T) {
	for _, service := range []string{"kamaitachi", "kamaitachi-server", "kamaitachi-server-native", "kamaitachi-server-admin",
		"kamaitachi-server-replication", "kamaitachi-gateway", "kamaitachi-etcd", "kamaitachi-log"} {
		for _, mode := range []Mode{Standalone, Gateway, Slave} {
			want := mustLoad(t, "[server]\nmode = "+string(mode), LoadOptions{})
			c := mustLoad(t, "[server]\nmode = "+string(mode), LoadOptions{Env: serviceVariables(service)})
			if c.Server.Port != want.Server.Port || c.Server.NativePort != want.Server.NativePort ||
				c.Server.AdminPort != want.Server.AdminPort || c.Server.ReplicationPort != want.Server.ReplicationPort {
				t.Errorf("service %s moved a port: %+v, want %+v", service, c.Server, want.Server)
			}
			if len(c.Warnings) == 0 || len(c.Warnings) > 4 {
				t.Errorf("service %s: %d warnings, want a few: %q", service, len(c.Warnings), c.Warnings)
			}
		}
	}
}

func TestEnvironmentOfAServiceIsIgnoredForEveryKey(t *testing.T) {
	keys := Default().keys()
	for _, scheme := range []string{"tcp://", "udp://", "sctp://", "TCP://"} {
		for i := range keys {
			k := &keys[i]
			c := mustLoad(t, "", LoadOptions{Env: []string{k.envName() + "=" + scheme + "10.0.0.1:8080"}})
			if len(c.Warnings) != 1 || !strings.Contains(c.Warnings[0], k.envName()) || !strings.Contains(c.Warnings[0], "ignored") {
				t.Errorf("%s=%s...: warnings are %q, want one that names it", k.envName(), scheme, c.Warnings)
			}
			if from, set := c.origins[k.id()]; set {
				t.Errorf("%s=%s... set the key: %v", k.envName(), scheme, from)
			}
		}
	}
}

func TestEnvironmentOfAServiceCausesOneWarning(t *testing.T) {
	c := mustLoad(t, "", LoadOptions{Env: serviceVariables("kamaitachi-server")[:10]})
	if len(c.Warnings) != 2 || !strings.HasPrefix(c.Warnings[0], `environment KAMAITACHI_SERVER_PORT = "tcp://10.0.0.1:8080" is ignored`) ||
		!strings.HasPrefix(c.Warnings[1], "environment: ignored 9 service variables") {
		t.Errorf("warnings are %q", c.Warnings)
	}
}
