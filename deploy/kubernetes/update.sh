#!/bin/sh
# Replaces the node pods that do not run the StatefulSet's current revision, one at a time.
# Run it after `kubectl apply -k`. Arguments are passed to kubectl, for example --context=NAME.
#
#   NAMESPACE  default: kamaitachi
#   TIMEOUT    seconds to wait for each step; default: 900
#
# A pod is replaced only while all the others are ready. It is evicted, not deleted, so that the
# API server enforces the PodDisruptionBudget even if another pod fails after the check.
set -eu
namespace=${NAMESPACE:-kamaitachi}
timeout=${TIMEOUT:-900}

# Reads the StatefulSet, then its pods, and prints "done", "evict POD" or "wait REASON".
next_step() {
	awk -F '|' '
		NR == 1 { current = ($1 == $2); replicas = $3; available = $4; revision = $5; next }
		$1 == "" { next }
		{
			pods++
			healthy = ($3 == "True" && $4 == "")
			if (healthy) ready++; else unready = unready " " $1
			if ($2 == revision || $4 != "") next
			# An unready pod goes first, so that a fixed revision can replace a broken one.
			# Otherwise the highest ordinal does: pod 0 is the preferred master.
			if (!healthy) broken = $1; else if ($1 > outdated) outdated = $1
		}
		END {
			if (!current) print "wait the controller has not seen the change yet"
			else if (pods != replicas) print "wait " pods + 0 " of " replicas " pods exist"
			else if (broken != "" && ready == replicas - 1) print "evict " broken
			else if (ready < replicas) print "wait not ready:" unready
			else if (available < replicas) print "wait a pod has been ready for less than minReadySeconds"
			else if (outdated != "") print "evict " outdated
			else print "done"
		}'
}

deadline=$(($(date +%s) + timeout))
reported=
while :; do
	statefulset=$(kubectl "$@" --namespace "$namespace" get statefulset kamaitachi --output \
		'jsonpath={.metadata.generation}|{.status.observedGeneration}|{.spec.replicas}|{.status.availableReplicas}|{.status.updateRevision}')
	pods=$(kubectl "$@" --namespace "$namespace" get pods --selector app.kubernetes.io/name=node --output \
		'jsonpath={range .items[*]}{.metadata.name}|{.metadata.labels.controller-revision-hash}|{.status.conditions[?(@.type=="Ready")].status}|{.metadata.deletionTimestamp}{"\n"}{end}')
	step=$(printf '%s\n%s\n' "$statefulset" "$pods" | next_step)
	reason=${step#wait }
	case $step in
	done)
		echo "all nodes run the current revision"
		exit 0
		;;
	evict*)
		pod=${step#evict }
		if reason=$(printf '{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"%s"}}' "$pod" |
			kubectl "$@" create --raw "/api/v1/namespaces/$namespace/pods/$pod/eviction" --filename - 2>&1); then
			echo "replacing $pod"
			deadline=$(($(date +%s) + timeout))
			continue
		fi
		;;
	esac
	if [ "$(date +%s)" -ge "$deadline" ]; then
		echo "update stopped after $timeout s without progress: $reason" >&2
		exit 1
	fi
	[ "$reason" = "$reported" ] || echo "waiting: $reason"
	reported=$reason
	sleep 2
done
