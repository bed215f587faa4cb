using Ordo.Primitives;
using Ordo.Replication;

namespace Ordo.Server.Etcd;

/// <summary>Reads and creates the keys that record which cluster uses a key prefix.</summary>
internal sealed class EtcdClusterRegistry(PrefixedEtcdStore keys)
{
    public const string ClusterIdKey = "cluster";

    /// <summary>Marks a terminated cluster. Unlike the end of the log, it remains when the log is deleted.</summary>
    public const string TerminatedKey = "terminated";

    /// <summary>The version of all keys and values below a prefix.</summary>
    private const long FormatVersion = 21;
    private const string FormatKey = "format";

    /// <summary>Returns whether the prefix is empty, or which cluster it holds.</summary>
    /// <param name="ownClusterId">
    /// The cluster that the caller belongs to, if any. Every other terminated cluster is reported as
    /// <see cref="ExternalLogState.Occupied"/>, because no member can join it.
    /// </param>
    public async Task<ExternalLogState> ReadAsync(Guid? ownClusterId = null)
    {
        while (true)
        {
            var result = await keys.ReadAsync(FormatKey, ClusterIdKey, TerminatedKey);
            if (result[FormatKey]?.ValueAsNumber is { } version and not FormatVersion)
            {
                return new ExternalLogState.Occupied(
                    $"The keys under the key prefix '{keys.KeyPrefix}' in etcd have format {version}, which another "
                        + $"version of Ordo wrote. This version reads only format {FormatVersion} and has changed "
                        + "nothing. Run the version that wrote the keys. To upgrade from it, take a backup with its "
                        + "'ordo backup', stop its members, and run this version's 'ordo restore' with an unused "
                        + "prefix (etcd:prefix)."
                );
            }

            if (Guid.TryParse(result[ClusterIdKey]?.ValueAsText, out var clusterId))
            {
                return result[TerminatedKey] is null || clusterId == ownClusterId
                    ? new ExternalLogState.InUse(clusterId)
                    : new ExternalLogState.Occupied(
                        $"The key prefix '{keys.KeyPrefix}' in etcd holds cluster {clusterId}, which was terminated. "
                            + "A new or restored cluster needs an unused prefix. Set etcd:prefix on every member, and "
                            + "restart the members."
                    );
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
    /// Creates a cluster in one transaction, if the prefix is empty. Call <see cref="ReadAsync"/> to learn the outcome.
    /// </summary>
    /// <param name="clusterId">The ID of the new cluster.</param>
    /// <param name="logStartRevision">The revision at which the member's initial state ends.</param>
    /// <param name="clusterTimeMs">The initial cluster time.</param>
    public Task TryCreateAsync(Guid clusterId, long logStartRevision, long clusterTimeMs) =>
        keys.TryWriteIfEmptyAsync([
            keys.CreatePutOp(FormatKey, FormatVersion),
            keys.CreatePutOp(ClusterIdKey, clusterId.ToString()),
            keys.CreatePutOp("floor", logStartRevision),
            keys.CreatePutOp("clock", clusterTimeMs),
        ]);

    /// <summary>Ends the log of a cluster permanently. Repeating the call changes nothing.</summary>
    /// <returns>Why the cluster was not terminated, or null if it is terminated now.</returns>
    public async Task<string?> TerminateAsync(Guid clusterId)
    {
        while (true)
        {
            var result = await keys.ReadAsync(FormatKey, ClusterIdKey, TerminatedKey);
            if (result[ClusterIdKey] is not { } cluster)
            {
                return $"The key prefix '{keys.KeyPrefix}' in etcd holds no cluster. Check that etcd:servers and "
                    + "etcd:prefix are those of the old cluster.";
            }

            // The message omits the stored ID. Copying it from there would defeat the check for a wrong prefix.
            if (cluster.ValueAsText != clusterId.ToString())
            {
                return $"The key prefix '{keys.KeyPrefix}' in etcd holds another cluster than {clusterId}. Check that "
                    + "etcd:servers and etcd:prefix are those of the old cluster. Each restore creates a new ID, so an "
                    + "older backup shows an earlier one. "
                    + ShellCommand.Mention($"etcdctl get {keys.KeyPrefix}{ClusterIdKey}")
                    + " shows the ID.";
            }

            if (result[FormatKey]?.ValueAsNumber is var version and not FormatVersion)
            {
                return $"The keys under the key prefix '{keys.KeyPrefix}' in etcd have format {version}, but this "
                    + $"version of Ordo writes format {FormatVersion}. Run the version that wrote the keys. If it "
                    + "lacks this command, stop all its members, and move their data away so that none can return.";
            }

            if (result[TerminatedKey] is not null)
            {
                return null;
            }

            // A repeated put does not move the end of the log, because it keeps the key's create revision.
            await keys.WriteIfAsync(
                keys.CreateUnchangedCondition(cluster),
                keys.CreatePutOp(EtcdBatchId.LogEndKey, ""),
                keys.CreatePutOp(TerminatedKey, "")
            );
        }
    }
}
