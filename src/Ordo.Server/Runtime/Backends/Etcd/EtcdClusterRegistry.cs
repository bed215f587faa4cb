using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.StateMachine;

namespace Ordo.Server.Backends.Etcd;

/// <summary>Reads and creates the keys that record which cluster and which members use a key prefix.</summary>
/// <param name="keys">The keys under the prefix.</param>
/// <param name="self">The handshake that identifies this member and its data directory.</param>
/// <param name="members">The configured members, with their addresses.</param>
internal sealed class EtcdClusterRegistry(PrefixedEtcdStore keys, Handshake self, IReadOnlyList<MemberEntry> members)
{
    /// <summary>The version of all keys and values below a prefix.</summary>
    private const long FormatVersion = 13;
    private const string FormatKey = "format";
    private const string ClusterIdKey = "cluster";
    private const string AdminKey = "admin";

    public string DirectoryIdKey => $"directories/{self.From}";

    /// <summary>Returns whether the prefix is empty, or holds a cluster that this member may be part of.</summary>
    public async Task<ExternalLogState> ReadAsync()
    {
        while (true)
        {
            var result = await keys.ReadAsync(FormatKey, ClusterIdKey, AdminKey, DirectoryIdKey, "members/");
            if (result[FormatKey]?.ValueAsNumber is { } version and not FormatVersion)
            {
                return new ExternalLogState.Occupied(
                    $"The keys under the key prefix '{keys.KeyPrefix}' in etcd have format {version}, which another "
                        + $"version of Ordo wrote. This version reads only format {FormatVersion} and has changed "
                        + "nothing. Run the version that wrote the keys, or use another prefix (etcd:prefix)."
                );
            }

            if (Guid.TryParse(result[ClusterIdKey]?.ValueAsText, out var clusterId))
            {
                return FindConflict(result) is { } conflict
                    ? new ExternalLogState.Occupied(conflict)
                    : new ExternalLogState.Joinable(clusterId, ReadAdminTokenHash(result));
            }

            var (key, etcdClusterId) = await keys.FindFirstKeyAsync();
            if (key is null)
            {
                return new ExternalLogState.Empty($"the key prefix '{keys.KeyPrefix}' in etcd {etcdClusterId:x}");
            }

            // A newer key may belong to a cluster that was created between the two reads.
            if (key.CreateRevision <= result.Revision)
            {
                return new ExternalLogState.Occupied(
                    $"The key prefix '{keys.KeyPrefix}' in etcd holds no cluster, but it holds other keys, such as "
                        + $"'{keys.KeyPrefix}{key.RelativeKey}'. Check etcd:prefix. A new or restored cluster needs "
                        + "an unused prefix."
                );
            }
        }
    }

    /// <summary>
    /// Creates a cluster and registers this member in one transaction, if the prefix is empty. Call
    /// <see cref="ReadAsync"/> to learn the outcome.
    /// </summary>
    /// <param name="clusterId">The ID of the new cluster.</param>
    /// <param name="adminTokenHash">See <see cref="ClusterConfiguration.AdminTokenHash"/>.</param>
    /// <param name="logStartRevision">The revision at which the member's initial state ends.</param>
    /// <param name="clusterTimeMs">The initial cluster time.</param>
    public Task TryCreateAsync(Guid clusterId, string adminTokenHash, long logStartRevision, long clusterTimeMs) =>
        keys.TryWriteIfEmptyAsync([
            keys.CreatePutOp(FormatKey, FormatVersion),
            keys.CreatePutOp(ClusterIdKey, clusterId.ToString()),
            keys.CreatePutOp(AdminKey, Convert.FromHexString(adminTokenHash)),
            keys.CreatePutOp("floor", logStartRevision),
            keys.CreatePutOp("clock", clusterTimeMs),
            .. CreateRegistrationOps(),
        ]);

    /// <summary>Returns the writes that record this member's data directory, address and version.</summary>
    public RequestOp[] CreateRegistrationOps()
    {
        var writer = new ByteWriter();
        HandshakeCodec.Write(writer, self);
        return
        [
            keys.CreatePutOp(DirectoryIdKey, self.DirectoryId.ToString()),
            keys.CreatePutOp($"members/{self.From}", writer.WrittenMemory),
        ];
    }

    private string ReadAdminTokenHash(EtcdReadResult result) =>
        result[AdminKey] is { Value.Length: 0 or AccessUser.TokenHashLength } admin
            ? Convert.ToHexStringLower(admin.Value.Span)
            : throw new MemberInvariantException(
                $"The key '{keys.KeyPrefix}{AdminKey}' in etcd is missing or malformed. Set a new etcd:prefix, and "
                    + "rebuild the cluster with 'ordo cluster recover'."
            );

    /// <summary>Returns why this member cannot be part of the cluster under the prefix, or null if it can.</summary>
    private string? FindConflict(EtcdReadResult result)
    {
        if (result[DirectoryIdKey] is { } registered)
        {
            return registered.ValueAsText == self.DirectoryId.ToString()
                ? null
                : $"Member {self.From} is registered under the key prefix '{keys.KeyPrefix}' in etcd with a "
                    + "different data directory. Put that directory back, or use a new member ID. A new or restored "
                    + "cluster needs an unused prefix (etcd:prefix).";
        }

        // etcd keeps the registrations of removed members. They are compared only if no listed member is registered.
        var others = result.GetKeyValuesWithPrefix("members/").Select(other => other.ValueAsHandshake).ToList();
        var listed = others.FindAll(other => FindPeerAddress(other) is not null);
        var compared = listed.Count > 0 ? listed : others;
        return compared.Find(other => FindPeerAddress(other) != other.PeerAddress) is { } mismatched
            ? $"Member {mismatched.From} is registered under the key prefix '{keys.KeyPrefix}' in etcd with the "
                + $"address {mismatched.PeerAddress}, but the local member list has "
                + $"{FindPeerAddress(mismatched) ?? "no such member"}. Give each cluster a prefix of its own "
                + "(etcd:prefix), and use the same member list on all of its members."
            : null;
    }

    private string? FindPeerAddress(Handshake other) =>
        members.FirstOrDefault(member => member.Id == other.From)?.PeerAddress;
}
