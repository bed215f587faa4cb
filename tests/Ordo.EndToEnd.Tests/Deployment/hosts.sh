#!/usr/bin/env bash
# Simulates hosts for a test. They share this machine's programs, but each has its own systemd, files, processes and
# network namespace (10.0.0.1 and up). Run it with `unshare --fork --kill-child --pid --net --mount`, so that all
# hosts stop when unshare exits.
#
# Usage: hosts.sh ROOTS CGROUPS COUNT ORDO DOTNET
# ROOTS and CGROUPS are the parent directories of the hosts' file systems and control groups. COUNT is the number of
# hosts. ORDO and DOTNET are mounted as /opt/ordo and /opt/dotnet.
set -euo pipefail
roots=$1 cgroups=$2 count=$3 ordo=$4 dotnet=$5

# Replaces this process with the systemd of host $1. Kernel settings are mounted read-only, because systemd would
# otherwise change them for the real machine.
start_host() {
  local root=$roots/$1 name
  hostname "ordo$1"
  mount --bind "$root" "$root"
  mkdir -p "$root"/{usr,etc,var,run,tmp,proc,sys,dev,old}
  for name in bin sbin lib lib64; do ln -s "usr/$name" "$root/$name"; done
  mount --rbind /usr "$root/usr"
  mount -o remount,bind,ro "$root/usr"
  mount -t tmpfs none "$root/usr/local/bin"
  mkdir -p "$root"/opt/{ordo,dotnet}
  mount --bind -o ro "$ordo" "$root/opt/ordo"
  mount --bind -o ro "$dotnet" "$root/opt/dotnet"
  mount -t proc none "$root/proc"
  mount --bind "$root/proc/sys" "$root/proc/sys"
  mount -o remount,bind,ro "$root/proc/sys"
  mount -t sysfs -o ro none "$root/sys"
  mount -t cgroup2 none "$root/sys/fs/cgroup"
  for name in run tmp dev; do mount -t tmpfs none "$root/$name"; done
  for name in null zero full random urandom tty; do
    : > "$root/dev/$name"
    mount --bind "/dev/$name" "$root/dev/$name"
  done
  mkdir "$root/dev/pts" "$root/dev/shm"
  mount -t devpts -o newinstance,ptmxmode=0666 none "$root/dev/pts"
  ln -s pts/ptmx "$root/dev/ptmx"
  cd "$root"
  pivot_root . old
  umount -l old
  exec env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin container=test setpriv --bounding-set=-sys_module,-sys_time,-sys_rawio,-mknod,-syslog \
    "$BASH" -c "exec -a host-$1 /usr/lib/systemd/systemd --unit=basic.target"
}

if (($# > 5)); then
  start_host "$6"
fi
mount --make-rprivate /
mount -t tmpfs none /run
ip link add switch up type bridge
for ((number = 1; number <= count; number++)); do
  ip netns add "host$number"
  ip link add "port$number" up master switch type veth peer name eth0 netns "host$number"
  ip -n "host$number" address add "10.0.0.$number/24" dev eth0
  ip -n "host$number" link set eth0 up
  ip -n "host$number" link set lo up
  mkdir "$cgroups/$number"
  (
    echo "$BASHPID" > "$cgroups/$number/cgroup.procs"
    exec nsenter --net="/run/netns/host$number" \
      unshare --fork --pid --mount --uts --ipc --cgroup "$BASH" "$0" "$@" "$number"
  ) &
done
wait
