using Ordo.Replication;

namespace Ordo.Server.Backends.Etcd;

/// <summary>Reads and creates the keys that record which cluster uses a key prefix.</summary>
internal sealed class EtcdClusterRegistry(PrefixedEtcdStore keys)
{
    /// <summary>The version of all keys and values below a prefix.</summary>
    private const long FormatVersion = 18;
    private const string FormatKey = "format";
    private const string ClusterIdKey = "cluster";

    /// <summary>Returns whether the prefix is empty, or which cluster it holds.</summary>
    public async Task<ExternalLogState> ReadAsync()
    {
        while (true)
        {
            var result = await keys.ReadAsync(FormatKey, ClusterIdKey);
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
                return new ExternalLogState.InUse(clusterId);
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
}
