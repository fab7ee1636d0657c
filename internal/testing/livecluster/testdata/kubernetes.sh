#!/bin/bash
# A Kubernetes of one node, with a real kubelet, containerd and runc, for TestKubernetes.
#
#   kubernetes.sh STATE obstacle        print why this machine cannot run it, or nothing
#   kubernetes.sh STATE install         fill the user's cache directory (2 GB), unless that has been done
#   kubernetes.sh STATE up              start Kubernetes, with its files in the new directory STATE
#   kubernetes.sh STATE run COMMAND...  run a command on the node, where kubectl, helm3, helm4 and zsh work
#   kubernetes.sh STATE down            kill every process, and delete STATE
#
# Everything runs in new network, mount, pid, uts and ipc namespaces, without a route out. In there, /sys (with all
# cgroups) and /proc/sys (except for the namespace's own net) are read-only. So pods stay in the caller's cgroups, and
# their limits are not enforced. There is no kube-proxy, so only headless services work.
set -euo pipefail
self=$(realpath "$0")
state=$(realpath -m "${1:?the directory is missing}")
cache=${XDG_CACHE_HOME:-$HOME/.cache}
tools=$cache/restate-lint/kubernetes
node_ip=10.244.0.1
export PATH=$tools/bin:$tools/env/bin:$tools/deb/usr/bin:$tools/deb/usr/sbin:$PATH
export KUBECONFIG=$state/kubeconfig KUBECACHEDIR=$state/cache

retry() { # for up to 5 minutes
	local end=$((SECONDS + 300))
	until "$@" >"$state/retry.log" 2>&1; do
		((SECONDS < end)) || { echo "timed out: $*" | cat - "$state/retry.log" >&2; return 1; }
		sleep 1
	done
}

do_obstacle() {
	local program
	if [ "$(uname -sm)" != "Linux x86_64" ] || ! grep -qs '^12\.' /etc/debian_version; then
		echo "the container runtime comes from the packages of Debian 12 for amd64"
	elif [ "$(id -u)" != 0 ] || ! unshare --net --mount --pid --fork --mount-proc true 2>/dev/null; then
		echo "only root can create the namespaces"
	elif [ -e /sys/fs/cgroup/cgroup.controllers ]; then
		echo "the kubelet is configured for cgroup v1"
	else
		for program in micromamba npm jq curl openssl ip pgrep; do
			command -v $program >/dev/null || { echo "$program is not installed" && return; }
		done
	fi
}

do_install() {
	local recipe
	recipe=$(declare -f install_programs build_images build_image) # any change invalidates the cache
	[ "$(cat "$tools/recipe" 2>/dev/null)" != "$recipe" ] || return 0
	rm -rf "$tools"
	mkdir -p "$tools"/{bin,images,scratch}
	cd "$tools/scratch"
	install_programs
	build_images
	rm -r "$tools/scratch"
	echo "$recipe" >"$tools/recipe"
}

install_programs() {
	micromamba create -qy -p "$tools/env" -c conda-forge kubernetes-{server,node,client}=1.34.3 \
		etcd=3.4.16 coredns=1.8.4 kubernetes-helm=4.2.0
	micromamba create -qy -p "$tools/helm3" -c conda-forge kubernetes-helm=3.19.0
	ln -s "$tools/helm3/bin/helm" "$tools/bin/helm3"
	ln -s "$tools/env/bin/helm" "$tools/bin/helm4"
	# Unpacked and not installed, so that no service starts.
	apt-get -qq download containerd runc containernetworking-plugins catatonit busybox-static zsh-static
	for deb in *.deb; do dpkg -x "$deb" "$tools/deb"; done
	cp "$tools/deb/bin/zsh-static" "$tools/bin/zsh"
	npm install --silent --ignore-scripts --prefix npm @restatedev/restatectl-linux-x64@1.7.12
	mv npm/node_modules/@restatedev/*/bin/restatectl "$tools/bin"
}

build_images() {
	local release
	install -D "$tools/deb/usr/bin/catatonit" pause/pause
	build_image pause:1 '/pause -P' pause

	install -D "$tools/deb/bin/busybox" base/bin/busybox
	chroot base /bin/busybox --install -s /bin
	install -D "$tools/bin/restatectl" base/usr/local/bin/restatectl
	# The capture script reads through the ingress with curl.
	{ echo /usr/bin/curl /etc/ssl/certs/ca-certificates.crt && ldd /usr/bin/curl | grep -o '/[^ ]*'; } |
		xargs cp -L --parents -t base
	for release in 1.7.12 1.8.1; do
		npm install --silent --ignore-scripts --prefix npm "@restatedev/restate-server-linux-x64@$release"
		install -D npm/node_modules/@restatedev/*/bin/restate-server "$release/usr/local/bin/restate-server"
		build_image "restate:$release" restate-server base "$release"
	done
}

# build_image NAME ENTRYPOINT TREE... saves an image with one layer for each directory.
build_image() {
	local name=$1 entrypoint=$2 work tree sum sums=()
	work=$(mktemp -d -p .)
	for tree in "${@:3}"; do
		tar -C "$tree" -cf "$work/layer" .
		sum=$(openssl sha256 -r "$work/layer" | cut -c1-64)
		mv "$work/layer" "$work/$sum"
		sums+=("$sum")
	done
	jq -n --arg entrypoint "$entrypoint" '{os: "linux", architecture: "amd64",
		config: {Entrypoint: ($entrypoint / " "), Env: ["PATH=/usr/local/bin:/usr/bin:/bin"], WorkingDir: "/"},
		rootfs: {type: "layers", diff_ids: ["sha256:" + $ARGS.positional[]]}}' --args "${sums[@]}" >"$work/config.json"
	jq -n --arg name "$name" '[{Config: "config.json", RepoTags: [$name], Layers: $ARGS.positional}]' \
		--args "${sums[@]}" >"$work/manifest.json"
	tar -C "$work" -c manifest.json config.json "${sums[@]}" >"$tools/images/$name.tar"
	rm -r "$work"
}

# Prints the id of the namespaces' first process, after checking that the id was not reused.
init_pid() {
	local parent
	parent=$(cat "$state/pid") && grep -qzxF "$state" "/proc/$parent/cmdline" && pgrep -P "$parent"
}

do_run() {
	local pid
	pid=$(init_pid) || { echo "Kubernetes is not up" >&2; return 1; }
	nsenter -t "$pid" -n -m -p -u -i env -C "$PWD" no_proxy='*' NO_PROXY='*' TEST_KUBERNETES_NODE=$node_ip "$@"
}

do_up() {
	mkdir "$state"
	setsid env -i PATH="$PATH" XDG_CACHE_HOME="$cache" unshare --net --mount --pid --uts --ipc --fork --mount-proc --kill-child \
		"$self" "$state" node >"$state/node.log" 2>&1 </dev/null &
	echo $! >"$state/pid"
	until [ -e "$state/started" ]; do
		kill -0 $! || { cat "$state/node.log" >&2; return 1; }
		sleep 1
	done
	for image in "$tools"/images/*; do do_run ctr -n k8s.io images import "$image" >/dev/null; done
	retry do_run kubectl wait --for condition=Ready node/node
}

do_down() {
	local pid
	if pid=$(init_pid 2>/dev/null); then
		kill -KILL "$pid" # the kernel then ends all other processes of the namespace
		retry test ! -e "/proc/$pid"
	fi
	rm -rf --one-file-system "$state"
}

confine() {
	mount --bind /proc/sys /proc/sys
	mount --bind /proc/sys/net /proc/sys/net
	mount -o remount,bind,ro /proc/sys
	# The kubelet exits unless it can set these. Plain files take its writes, so the kernel sees none.
	for target in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
		install -Dm644 "/proc/sys/$target" "sysctl/$target"
		mount --bind "sysctl/$target" "/proc/sys/$target"
	done
	findmnt -Rrno TARGET /sys | while read -r target; do mount -o remount,bind,ro "$target"; done
	for target in /run /var/lib /var/log; do # several paths below these cannot be configured
		mkdir -p "$state/root$target"
		mount --bind "$state/root$target" "$target"
	done
	printf 'nameserver %s\n' $node_ip >resolv.conf
	mount --bind resolv.conf /etc/resolv.conf
	mount --make-rshared / # only among the new mounts: unshare has cut them off from the host's
	hostname node
	ip link set lo up
	ip link add cni0 address 02:00:00:00:00:01 type bridge
	ip address add $node_ip/16 dev cni0
	ip link set cni0 up
}

configure() {
	local token
	token=$(openssl rand -hex 16)
	echo "$token,admin,1,system:masters" >tokens.csv
	openssl genrsa -out accounts.key 2048
	kubectl config set-cluster test --server https://127.0.0.1:6443 --certificate-authority "$state/certs/apiserver.crt"
	kubectl config set-credentials admin --token "$token"
	kubectl config set-context test --cluster test --user admin
	kubectl config use-context test

	printf '#!/bin/sh\nexec runc --rootless=true "$@"\n' >runc-without-cgroups
	chmod +x runc-without-cgroups
	mkdir cni
	cat >cni/pods.conflist <<-END
		{"cniVersion": "0.4.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "cni0",
		 "ipam": {"type": "host-local", "subnet": "10.244.0.0/16"}}]}
	END
	cat >containerd.toml <<-END
		version = 2
		disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]
		[plugins."io.containerd.grpc.v1.cri"]
		sandbox_image = "pause:1"
		disable_cgroup = true
		disable_apparmor = true
		restrict_oom_score_adj = true
		cni = {bin_dir = "$tools/deb/usr/lib/cni", conf_dir = "$state/cni"}
		[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
		runtime_type = "io.containerd.runc.v2"
		options = {BinaryName = "$state/runc-without-cgroups"}
	END
	cat >kubelet.yaml <<-END
		apiVersion: kubelet.config.k8s.io/v1beta1
		kind: KubeletConfiguration
		authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
		authorization: {mode: AlwaysAllow}
		cgroupsPerQOS: false
		enforceNodeAllocatable: []
		oomScoreAdj: $(cat /proc/self/oom_score_adj)
		makeIPTablesUtilChains: false
		failSwapOn: false
		evictionHard: {memory.available: "0%"}
		imageGCHighThresholdPercent: 100
		localStorageCapacityIsolation: false
		volumePluginDir: $state/plugins
		clusterDomain: cluster.local
		clusterDNS: [$node_ip]
		resolvConf: ""
		# A container that exits is back within seconds, instead of up to five minutes.
		featureGates: {KubeletCrashLoopBackOffMax: true}
		crashLoopBackOff: {maxContainerRestartPeriod: 3s}
	END
	cat >Corefile <<-END
		. {
		  kubernetes cluster.local {
		    kubeconfig $KUBECONFIG test
		  }
		}
	END
}

start() { "$@" >"$state/$1.log" 2>&1 & }

do_node() { # the first process of the namespaces
	[ $$ -eq 1 ]
	cd "$state"
	confine
	configure
	start containerd --config containerd.toml
	start etcd --data-dir etcd --unsafe-no-fsync --listen-client-urls http://127.0.0.1:2379 \
		--advertise-client-urls http://127.0.0.1:2379
	start kube-apiserver --etcd-servers http://127.0.0.1:2379 --cert-dir certs --bind-address 127.0.0.1 \
		--advertise-address $node_ip --token-auth-file tokens.csv --service-cluster-ip-range 10.96.0.0/16 \
		--service-account-key-file accounts.key --service-account-signing-key-file accounts.key \
		--service-account-issuer https://kubernetes.default.svc --kubelet-preferred-address-types InternalIP
	retry kubectl get --raw /readyz
	start kube-controller-manager --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0 \
		--root-ca-file certs/apiserver.crt --node-monitor-grace-period 10m --flex-volume-plugin-dir plugins
	start kube-scheduler --kubeconfig "$KUBECONFIG" --leader-elect=false --secure-port 0
	start kubelet --kubeconfig "$KUBECONFIG" --config kubelet.yaml --node-ip $node_ip
	start coredns
	touch started
	wait
}

"do_${2:?the command is missing}" "${@:3}"
