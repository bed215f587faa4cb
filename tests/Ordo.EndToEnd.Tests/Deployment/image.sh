#!/usr/bin/env bash
# Builds the container image, and runs it as the Helm chart describes. It keeps all files in the current directory.
#
# Usage: image.sh build ORDO          builds the image around a native program, and renders the chart
#        image.sh run KIND [COMMAND]  runs the container of the StatefulSet or the CronJob, or a command in its place
set -euo pipefail
repository=$(dirname "$(readlink -f "$0")")/../../..
export PATH=$repository/artifacts/kubernetes/bin:$PATH BUILDAH_ISOLATION=chroot

buildah() { command buildah --root "$PWD/storage" --runroot "$PWD/state" --storage-driver vfs "$@"; }

# A few Debian packages replace the base image, so that the test needs no registry.
build_base_image() {
  local suite container
  suite=$(. /etc/os-release && echo "$VERSION_CODENAME")
  apt-get indextargets --format 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)' 'Identifier: Packages' "Codename: $suite" |
    mmdebstrap --quiet --variant=extract --include=base-files,coreutils,dash,libgcc-s1,openssl "$suite" base -
  echo 'app:x:1654:1654::/home/app:/bin/sh' > base/etc/passwd
  container=$(buildah from scratch)
  buildah add --quiet "$container" base /
  buildah config --env APP_UID=1654 --env PATH=/usr/local/bin:/usr/bin:/bin "$container"
  buildah commit --quiet --rm "$container" "$(sed -n 's/^FROM //p' "$repository/deploy/Dockerfile")"
}

build() {
  local ordo=$1
  build_base_image
  mkdir context
  cp "$ordo" "${ordo%/*}/librocksdb.so" "$repository"/{LICENSE,deploy/Dockerfile} context
  touch context/THIRD-PARTY-NOTICES
  buildah build --quiet --pull-never --tag ordo context
  buildah inspect --type image ordo > image.json
  cp -a "$(buildah mount "$(buildah from --pull-never ordo)")" root

  helm template ordo "$repository/deploy/helm" --namespace ordo \
    --set members=1,backup.enabled=true,settings.cluster.discoveryPeriod=0s |
    kubectl label --local --filename - --output json rendered=true > chart.json
  mkdir -p volumes/{settings,tls,ca,data,backups} secrets
  jq -r 'select(.kind == "ConfigMap").data["ordo.json"]' chart.json > volumes/settings/ordo.json
  "$ordo" certs create --out certs --host '*.ordo-members.ordo.svc' ordo.ordo.svc
  cp certs/member.pem volumes/tls/tls.crt
  cp certs/member.key volumes/tls/tls.key
  tee volumes/{tls,ca}/ca.crt < certs/ca.pem > /dev/null
  openssl rand -hex 20 > admin.token
  echo "sha256:$(tr -d '\n' < admin.token | openssl sha256 -r | cut -c-64)" > secrets/ordo-admin.hash
  echo '127.0.0.1 localhost ordo.ordo.svc ordo-1.ordo-members.ordo.svc' > root/etc/hosts

  # As in Kubernetes, the volumes belong to root and to the pod's fsGroup.
  chgrp -R "$(jq 'select(.kind == "StatefulSet").spec.template.spec.securityContext.fsGroup' chart.json)" volumes
  chmod -R g+rwX volumes
  jq -r '.. | .mountPath? // empty | "root" + .' chart.json | xargs mkdir -p root/{proc,dev}
}

# Replaces this process, which is process 1 of its own namespaces, with the container.
start_container() {
  local pod name path mode value secret user group variables command
  pod=$(jq --arg kind "$1" 'select(.kind == $kind).spec | (.jobTemplate.spec // .).template.spec' chart.json)
  shift
  container() { jq -r ".containers[0] | $1" <<< "$pod"; }

  mount --bind -o ro root root
  mount -t proc -o ro none root/proc
  mount --bind -o ro /dev root/dev
  while read -r name path mode; do
    mount --bind -o "$mode" "volumes/$name" "root$path"
  done < <(container '.volumeMounts[] | "\(.name) \(.mountPath) \(if .readOnly then "ro" else "rw" end)"')

  # The only variable from a field of the pod is its index, which is 1.
  mapfile -t variables < <(jq -r '.OCIv1.config.Env[]' image.json)
  while read -r name value secret; do
    [[ -z $secret ]] || value=$(< "secrets/$secret")
    variables+=("$name=${value//'$(ORDO_MEMBER)'/1}")
  done < <(container '.env[] | [.name, .value // 1, (.valueFrom.secretKeyRef | values | .name + "." + .key)] | @tsv')

  if (($# == 0)); then
    mapfile -t command < <(container '.command[]')
    set -- "${command[@]}"
  fi
  read -r user group < <(jq -r '.securityContext | "\(.runAsUser) \(.runAsGroup)"' <<< "$pod")
  exec setpriv --no-new-privs chroot --userspec="$user:$group" --groups="$group" root env -i "${variables[@]}" "$@"
}

case $1 in
  build) build "$2" ;;
  run) exec unshare --mount --pid --fork --kill-child "$0" start "${@:2}" ;;
  start) start_container "${@:2}" ;;
esac
