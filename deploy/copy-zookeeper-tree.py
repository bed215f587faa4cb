#!/usr/bin/env python3
"""Copies the persistent nodes of a ZooKeeper ensemble to an empty Ordo tree. Requires kazoo.

Stop all writers first, and wait until their sessions have ended.
If the copy fails, empty the target and run it again.

Preserved:
  paths, data, ACLs, and the counters that number sequential nodes
Not preserved:
  sessions, watches and ephemeral nodes
  zxids, timestamps, and the data and ACL versions of nodes
  the expiry of container and TTL nodes; clients cannot recognize them, so they become persistent
  /zookeeper, which holds the ensemble's configuration and quotas

If any node has a restrictive ACL, set SOURCE_AUTH and TARGET_AUTH to the USER:PASSWORD of each side's super user.
On an Ordo cluster with users, set TARGET_AUTH to the USER:TOKEN of an administrator.
This script does not use TLS. Connect through loopback, for example with an SSH tunnel, or pass --allow-insecure-token.
"""

import argparse
import contextlib
import ipaddress
import os
import posixpath
import sys
import uuid
import warnings

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException, RolledBackError
from kazoo.handlers.threading import KazooTimeoutError
from kazoo.hosts import collect_hosts

NODES_PER_BATCH = 200
OPERATIONS_PER_MULTI = 2048
# Half of the packet limit.
BYTES_PER_MULTI = 500_000
OPERATION_OVERHEAD_BYTES = 50


@contextlib.contextmanager
def exit_on_error(action):
    try:
        yield
    except (KazooException, KazooTimeoutError) as error:
        sys.exit(f"Could not {action}: {type(error).__name__}. The copy is incomplete. See --help.")


def is_loopback(host):
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def read_credentials(variable, hosts, allow_insecure):
    credentials = os.environ.get(variable)
    addresses, _ = collect_hosts(hosts)
    if credentials and not allow_insecure and not all(is_loopback(host) for host, _ in addresses):
        sys.exit(f"{variable} would be sent to {hosts} without TLS. Use a tunnel, or pass --allow-insecure-token.")
    return credentials


def connect(hosts, credentials):
    client = KazooClient(hosts, timeout=40, auth_data=[("digest", credentials)] if credentials else None)
    with exit_on_error(f"connect to {hosts}"):
        client.start(timeout=40)
    return client


def child_paths(client, parent, names):
    paths = (posixpath.join(parent, name) for name in names)
    return [path for path in paths if client.chroot + path != "/zookeeper"]


def next_suffix(stat):
    """Returns the number of children ever created. The 32-bit cversion counts both creations and deletions."""
    return (stat.cversion + stat.numChildren) % 2**32 // 2


def copy_nodes(source, target):
    """Copies the nodes in pipelined batches, parents first. Returns the next sequential suffix of each parent."""
    suffixes = {}
    copied = skipped = 0
    pending = ["/"]
    while pending:
        batch = pending[-NODES_PER_BATCH:]
        del pending[-NODES_PER_BATCH:]
        reads = [
            (source.get_async(path), source.get_acls_async(path), source.get_children_async(path)) for path in batch
        ]
        writes = {}
        for path, replies in zip(batch, reads):
            with exit_on_error(f"read {path}"):
                (data, stat), (acl, _), children = [reply.get() for reply in replies]
            if stat.ephemeralOwner:
                skipped += 1
                continue
            if any(entry.id.scheme == "digest" and entry.id.id.endswith(":x") for entry in acl):
                sys.exit(f"The source hides the password hashes in the ACL of {path}. Set SOURCE_AUTH. See --help.")
            if path == "/":
                writes[path] = [target.set_async(path, data), target.set_acls_async(path, acl)]
            else:
                writes[path] = [target.create_async(path, data, acl)]
            if next_suffix(stat) > 0:
                suffixes[path] = next_suffix(stat)
            pending += child_paths(source, path, children)

        for path, replies in writes.items():
            with exit_on_error(f"write {path}"):
                for reply in replies:
                    reply.get()
        copied += len(writes)
        print(f"Nodes copied: {copied:,}. Ephemeral nodes skipped: {skipped:,}.", flush=True)
    return suffixes


def advance_counter(target, parent, suffix):
    """Creates and deletes a child until the parent's next sequential node gets the given suffix."""
    child = posixpath.join(parent, uuid.uuid4().hex)
    bytes_per_pair = 2 * (len((target.chroot + child).encode()) + OPERATION_OVERHEAD_BYTES)
    counter = next_suffix(target.exists(parent))
    while counter < suffix:
        pairs = min(suffix - counter, OPERATIONS_PER_MULTI // 2, BYTES_PER_MULTI // bytes_per_pair)
        multi = target.transaction()
        for _ in range(pairs):
            multi.create(child)
            multi.delete(child)
        for result in multi.commit():
            if isinstance(result, KazooException) and not isinstance(result, RolledBackError):
                raise result
        counter += pairs
        print(f"Counter of {parent}: {counter:,} of {suffix:,}.", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("source", help="ZooKeeper's connection string, such as zk1:2181, or zk1:2181/app for a subtree")
    parser.add_argument("target", help="the connection string for Ordo's ZooKeeper port, which may also end in a path")
    parser.add_argument("--allow-insecure-token", action="store_true", help="send credentials to other machines")
    arguments = parser.parse_args()
    source_credentials = read_credentials("SOURCE_AUTH", arguments.source, arguments.allow_insecure_token)
    target_credentials = read_credentials("TARGET_AUTH", arguments.target, arguments.allow_insecure_token)
    warnings.filterwarnings("ignore", "No chroot path exists")  # The path of the target is created below.
    source = connect(arguments.source, source_credentials)
    target = connect(arguments.target, target_credentials)

    with exit_on_error("prepare the target"):
        target.ensure_path("/")
        if child_paths(target, "/", target.get_children("/")):
            sys.exit(f"The target {arguments.target} is not empty. Delete its nodes, or choose another path.")

    for parent, suffix in copy_nodes(source, target).items():
        with exit_on_error(f"advance the counter of {parent}"):
            advance_counter(target, parent, suffix)

    source.stop()
    target.stop()
    print("The copy is complete.")


if __name__ == "__main__":
    main()
