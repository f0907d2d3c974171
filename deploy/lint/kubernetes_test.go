package lint

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	apps "k8s.io/api/apps/v1"
	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	strict "sigs.k8s.io/yaml"
)

const manifests = "../kubernetes/"

// kustomization has the fields that ours uses; others are errors.
type kustomization struct {
	APIVersion, Kind, Namespace string
	Labels                      []struct{ Pairs map[string]string }
	Resources                   []string
	Images                      []struct{ Name, NewName, NewTag string }
	ConfigMapGenerator          []generator
	SecretGenerator             []generator
}

type generator struct {
	Name        string
	Files, Envs []string
}

// objects decodes all objects of the manifests, strictly: an unknown field is an error.
func objects(t *testing.T, k *kustomization) (all []any) {
	t.Helper()
	for _, file := range k.Resources {
		text, err := os.ReadFile(manifests + file)
		if err != nil {
			t.Fatal(err)
		}
		for part := range bytes.SplitSeq(text, []byte("\n---\n")) {
			all = append(all, decode(t, file, part))
		}
	}
	return all
}

// decode decodes one object.
func decode(t *testing.T, file string, text []byte) any {
	t.Helper()
	var head struct{ APIVersion, Kind string }
	err := strict.Unmarshal(text, &head)
	object := map[string]any{
		"v1 Namespace": &core.Namespace{}, "v1 Service": &core.Service{}, "apps/v1 StatefulSet": &apps.StatefulSet{},
		"apps/v1 Deployment": &apps.Deployment{}, "policy/v1 PodDisruptionBudget": &policy.PodDisruptionBudget{},
		"batch/v1 CronJob": &batch.CronJob{}, "v1 PersistentVolumeClaim": &core.PersistentVolumeClaim{},
	}[head.APIVersion+" "+head.Kind]
	if err != nil || object == nil {
		t.Fatalf("%s: %+v: %v", file, head, errors.Join(err, errors.New("an unknown kind")))
	}
	if err := strict.UnmarshalStrict(text, object); err != nil {
		t.Fatalf("%s: %s: %v", file, head.Kind, err)
	}
	return object
}

// TestManifestsHoldUp checks what Kubernetes would refuse or, worse, take: unknown fields, selectors
// that select nothing, ports and volumes that are not there, and configurations that do not work.
func TestManifestsHoldUp(t *testing.T) {
	var k kustomization
	read(t, manifests+"kustomization.yaml", strict.UnmarshalStrict, &k)
	for _, g := range k.ConfigMapGenerator {
		for _, f := range g.Files {
			_, file, _ := strings.Cut(f, "=")
			if _, err := os.Stat(manifests + file); err != nil {
				t.Error(err)
			}
		}
	}
	pods := map[string]*core.PodTemplateSpec{}
	all := objects(t, &k)
	for _, o := range all {
		switch o := o.(type) {
		case *apps.StatefulSet:
			pods[o.Spec.Selector.MatchLabels["app.kubernetes.io/name"]] = &o.Spec.Template
			checkPods(t, &k, &o.Spec.Template, o.Spec.VolumeClaimTemplates, o.Name+"-0", o.Name+"-1", o.Name+"-2")
		case *apps.Deployment:
			pods[o.Spec.Selector.MatchLabels["app.kubernetes.io/name"]] = &o.Spec.Template
			checkPods(t, &k, &o.Spec.Template, nil, o.Name+"-x")
		}
	}
	if len(pods) != 3 || pods["node"] == nil || pods["gateway"] == nil || pods["etcd"] == nil {
		t.Errorf("there are pods of %v", pods)
	}
	for _, o := range all {
		switch o := o.(type) {
		case *core.Service:
			of := pods[o.Spec.Selector["app.kubernetes.io/name"]]
			if of == nil {
				t.Fatalf("service %s selects no pod", o.Name)
			}
			for _, p := range o.Spec.Ports {
				if named(of, p.Name) != p.Port {
					t.Errorf("service %s: no container has port %s %d", o.Name, p.Name, p.Port)
				}
			}
		case *policy.PodDisruptionBudget:
			if pods[o.Spec.Selector.MatchLabels["app.kubernetes.io/name"]] == nil {
				t.Errorf("budget %s is for no pod", o.Name)
			}
		}
	}
}

// named returns the number of a port of a pod; 0 = there is none.
func named(p *core.PodTemplateSpec, name string) int32 {
	for _, port := range p.Spec.Containers[0].Ports {
		if port.Name == name {
			return port.ContainerPort
		}
	}
	return 0
}

// checkPods checks the pods of a template, and the configuration of each by name.
func checkPods(t *testing.T, k *kustomization, p *core.PodTemplateSpec, claims []core.PersistentVolumeClaim, names ...string) {
	t.Helper()
	c, volumes := &p.Spec.Containers[0], map[string]bool{}
	for _, v := range p.Spec.Volumes {
		volumes[v.Name] = true
	}
	for _, v := range claims {
		volumes[v.Name] = true
	}
	for _, m := range c.VolumeMounts {
		if !volumes[m.Name] {
			t.Errorf("%s: there is no volume %s", c.Name, m.Name)
		}
	}
	for _, probe := range []*core.Probe{c.ReadinessProbe, c.LivenessProbe} {
		if len(c.Ports) > 0 && (probe == nil || named(p, probe.HTTPGet.Port.StrVal) == 0) {
			t.Errorf("%s: a probe is missing, or asks a port that is not there", c.Name)
		}
	}
	if s := p.Spec.SecurityContext; s == nil || !*s.RunAsNonRoot || !*c.SecurityContext.ReadOnlyRootFilesystem || *c.SecurityContext.AllowPrivilegeEscalation {
		t.Errorf("%s has more rights than the namespace allows", c.Name)
	}
	if c.Image != "kamaitachi" {
		return
	}
	access := secrets(t)
	for _, name := range names {
		dir := t.TempDir()
		for _, f := range k.ConfigMapGenerator[0].Files {
			key, file, _ := strings.Cut(f, "=")
			text, err := os.ReadFile(manifests + file)
			if err == nil {
				err = os.WriteFile(filepath.Join(dir, key), bytes.ReplaceAll(text, []byte("/run/kamaitachi"), []byte(access)), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
		}
		fill := strings.NewReplacer("$(POD_NAME)", name, "$(MEMORY)", "2147483648", "/etc/kamaitachi", dir, "/run/kamaitachi", access)
		args := make([]string, len(c.Args))
		for i := range args {
			args[i] = fill.Replace(c.Args[i])
		}
		check(t, name, nil, args)
	}
}

// secrets makes the files of the secret as README.md says.
func secrets(t *testing.T) (dir string) {
	t.Helper()
	dir = t.TempDir()
	for _, args := range [][]string{
		{"user", "add", "-role", "peer", "-token-file", dir + "/peer.token", dir + "/users", "peer"},
		{"user", "add", "-role", "monitor", "-token", dir + "/users", "prometheus"},
	} {
		run(t, program(t), args...)
	}
	if err := os.WriteFile(dir+"/cluster.secret", []byte(strings.Repeat("0", 64)), 0o600); err != nil {
		t.Fatal(err)
	}
	return dir
}
