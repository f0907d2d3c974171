package lint

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/compose-spec/compose-go/v2/types"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	strict "sigs.k8s.io/yaml"
)

// The tests of this file check rules that container engines apply only when they run something.

// Backup, verify, restore and import write to os.TempDir, and scratch has no /tmp. COPY keeps the
// mode of a directory only if that is inside its source.
func TestImageHasATemporaryDirectory(t *testing.T) {
	text, err := os.ReadFile("../docker/Dockerfile")
	if err != nil {
		t.Fatal(err)
	}
	build, image, _ := strings.Cut(string(text), "\nFROM scratch\n")
	if !strings.Contains(build, "mkdir -m 1777 /out/root/tmp") || !strings.Contains(image, "COPY --from=build /out/root/ /\n") {
		t.Error("the image has no world-writable /tmp")
	}
}

func TestReadOnlyServicesCanStartAndWriteTemporaryFiles(t *testing.T) {
	p := composeProject(t)
	for name, s := range p.Services {
		if !s.ReadOnly {
			continue
		}
		for _, secret := range s.Secrets {
			if p.Secrets[secret.Source].File == "" {
				t.Errorf("%s: Compose cannot copy the secret %s into a read-only container", name, secret.Source)
			}
		}
		if !slices.ContainsFunc(s.Volumes, func(v types.ServiceVolumeConfig) bool { return v.Target == "/tmp" && !v.ReadOnly }) {
			t.Errorf("%s is read-only and has no volume at /tmp", name)
		}
	}
}

// workloads returns the StatefulSet of the nodes and the Deployment of the gateways.
func workloads(t *testing.T) (nodes *apps.StatefulSet, gateways *apps.Deployment) {
	t.Helper()
	var k kustomization
	read(t, manifests+"kustomization.yaml", strict.UnmarshalStrict, &k)
	for _, o := range objects(t, &k) {
		if s, ok := o.(*apps.StatefulSet); ok && s.Name == "kamaitachi" {
			nodes = s
		} else if d, ok := o.(*apps.Deployment); ok {
			gateways = d
		}
	}
	if nodes == nil || gateways == nil {
		t.Fatal("the manifests lack the nodes or the gateways")
	}
	return nodes, gateways
}

func TestPodsCanWriteTemporaryFiles(t *testing.T) {
	nodes, gateways := workloads(t)
	checkTemporaryFiles(t, nodes.Spec.Template.Spec)
	checkTemporaryFiles(t, gateways.Spec.Template.Spec)
}

func checkTemporaryFiles(t *testing.T, pod core.PodSpec) {
	t.Helper()
	c := pod.Containers[0]
	i := slices.IndexFunc(c.VolumeMounts, func(m core.VolumeMount) bool { return m.MountPath == "/tmp" && !m.ReadOnly })
	if i < 0 || !slices.ContainsFunc(pod.Volumes, func(v core.Volume) bool {
		return v.Name == c.VolumeMounts[i].Name && v.EmptyDir != nil && v.EmptyDir.Medium != core.StorageMediumMemory
	}) {
		t.Errorf("%s has no emptyDir on disk at /tmp", c.Name)
	}
}

func TestControllerDoesNotUpdateNodes(t *testing.T) {
	nodes, _ := workloads(t)
	if nodes.Spec.PodManagementPolicy != apps.ParallelPodManagement {
		t.Error("nodes must start in parallel: the first is not ready without a majority")
	}
	if nodes.Spec.UpdateStrategy.Type != apps.OnDeleteStatefulSetStrategyType {
		t.Error("a rolling update of parallel pods deletes a pod while another is unready")
	}
}

func TestGatewaysOutliveTheirEndpoints(t *testing.T) {
	const drainSeconds = 15
	_, gateways := workloads(t)
	pod := gateways.Spec.Template.Spec
	l := pod.Containers[0].Lifecycle
	if l == nil || l.PreStop == nil || l.PreStop.Sleep == nil || l.PreStop.Sleep.Seconds < 5 {
		t.Fatal("gateways need a preStop delay, as a sleep action: the image has no shell")
	}
	if l.PreStop.Sleep.Seconds+drainSeconds >= *pod.TerminationGracePeriodSeconds {
		t.Error("the grace period does not cover the delay and the drain")
	}
}
