package lint

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/cli"
	"github.com/compose-spec/compose-go/v2/types"
)

// composeProject loads the Compose file as `docker compose config` does.
func composeProject(t *testing.T) *types.Project {
	t.Helper()
	o, err := cli.NewProjectOptions([]string{"../docker/docker-compose.yml"}, cli.WithEnv([]string{"KAMAITACHI_SECRET=" + strings.Repeat("0", 64)}),
		cli.WithProfiles([]string{"feed"}))
	if err != nil {
		t.Fatal(err)
	}
	p, err := o.LoadProject(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestComposeFileHoldsUp has the program check the configuration of each of its services.
func TestComposeFileHoldsUp(t *testing.T) {
	p := composeProject(t)
	ours, secrets := 0, t.TempDir()
	for name, s := range p.Services {
		if s.Image != "kamaitachi" {
			if !strings.Contains(s.Image, ":") {
				t.Errorf("%s: the version of %s is not said", name, s.Image)
			}
			continue
		}
		if isJob(s.Command) {
			continue
		}
		ours++
		var env []string
		for key, value := range s.Environment {
			env = append(env, key+"="+strings.Replace(*value, "/run/secrets", secrets, 1))
		}
		for _, secret := range s.Secrets { // Compose would mount it
			if err := os.WriteFile(secrets+"/"+secret.Target, []byte(strings.Repeat("0", 64)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		check(t, name, env, s.Command)
	}
	if ours != 4 {
		t.Errorf("%d services are ours, want 4", ours)
	}
	for name, s := range p.Services {
		for _, port := range s.Ports {
			if port.HostIP != "127.0.0.1" {
				t.Errorf("%s: port %s is open to others", name, port.Published)
			}
		}
	}
}

func TestOneServiceBuildsTheImage(t *testing.T) {
	const builder = "node1"
	for name, s := range composeProject(t).Services {
		if s.Image != "kamaitachi" {
			continue
		}
		_, waits := s.DependsOn[builder]
		if builds := s.Build != nil; builds != (name == builder) || builds == waits || s.PullPolicy != types.PullPolicyNever {
			t.Errorf("%s: builds %t, depends on the builder %t, pull policy %q", name, builds, waits, s.PullPolicy)
		}
	}
}

func TestTheBuildContextHasNoSecrets(t *testing.T) {
	text, err := os.ReadFile(top + "/.dockerignore")
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range []string{"cluster/", "certs", "feeds.ini", "**/.env"} {
		if !slices.Contains(strings.Fields(string(text)), path) {
			t.Errorf(".dockerignore lacks %s", path)
		}
	}
}
