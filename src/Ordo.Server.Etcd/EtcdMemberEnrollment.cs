using System.Globalization;
using System.Text;
using Grpc.Core;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Etcd;

/// <summary>
/// Registers (enrolls) a member in etcd. It also verifies that the member's data directory and the keys in etcd belong
/// to the same cluster, and that neither has been rolled back.
/// </summary>
internal sealed class EtcdMemberEnrollment(PrefixedEtcdStore keys, LogBackendContext context, RecoveredState recovered)
{
    /// <summary>
    /// The file that records the last batch that the member received. That batch may be newer than the member's
    /// snapshot.
    /// </summary>
    private const string LastBatchMarkerFileName = "etcd";

    private readonly Lock _markerFileLock = new();
    private readonly Handshake _ownHandshake = context.LocalHandshake;
    private readonly EtcdClusterRegistry _registry = new(keys);
    private readonly long _recoveredClusterTimeMs = recovered.StateMachineState.ClusterTimeMs;
    private readonly long _incarnation = (long)recovered.IncarnationRecord.Incarnation;
    private long _savedLastBatchRevision;

    /// <summary>The keys that <see cref="ThrowIfLogIsLost"/> needs.</summary>
    public static IReadOnlyList<string> StatusKeys { get; } =
    ["lost", EtcdClusterRegistry.ClusterIdKey, EtcdClusterRegistry.TerminatedKey, EtcdBatchId.LogEndKey];

    private Guid ClusterId => _ownHandshake.SenderConfiguration!.ClusterId;

    private string IncarnationKey => $"starts/{_ownHandshake.From}";

    /// <summary>Registers this process start in etcd.</summary>
    /// <param name="revision">The revision at which the member's snapshot ends.</param>
    /// <exception cref="MemberInvariantException">The data directory does not match the keys in etcd.</exception>
    public async Task EnrollAsync(long revision)
    {
        var hasRun = AtomicFile.TryLoad(context.Disk, LastBatchMarkerFileName) is not null;
        if (!hasRun && revision == EtcdLogMachine.RestoredStateRevision)
        {
            await CreateRestoredClusterAsync();
        }

        await EnsureSameClusterAsync();
        var result = await keys.ReadAsync([IncarnationKey, .. StatusKeys]);
        ThrowIfTerminatedLogIsDeleted(result);
        if (hasRun && result[IncarnationKey] is null)
        {
            throw CreateNotRegisteredException();
        }

        if (result[IncarnationKey]?.ValueAsNumber > _incarnation)
        {
            throw new MemberInvariantException(
                $"This is an older copy of the directory of member {_ownHandshake.From}, or a directory that was "
                    + "replaced. Put the newest directory back. If it is lost, start the member with an empty "
                    + $"directory and run 'ordo cluster replace {_ownHandshake.From}'."
            );
        }

        await keys.WriteAsync(keys.CreatePutOp(IncarnationKey, _incarnation));
        if (!hasRun)
        {
            AtomicFile.Save(context.Disk, LastBatchMarkerFileName, "0 "u8);
        }
    }

    /// <summary>Returns an error if etcd was rolled back before the member started, or null otherwise.</summary>
    /// <remarks>
    /// A file in the data directory names the last batch that the member received. If that batch is newer than the
    /// member's snapshot and has not been trimmed, etcd must still have it.
    /// </remarks>
    public async Task<Exception?> DetectEtcdDataLossAsync(long revision)
    {
        var lastBatch = Encoding.UTF8.GetString(AtomicFile.TryLoad(context.Disk, LastBatchMarkerFileName)!).Split(' ');
        (_savedLastBatchRevision, var name) = (
            long.Parse(lastBatch[0], CultureInfo.InvariantCulture),
            EtcdBatchId.LogKeyPrefix + lastBatch[1]
        );
        var result = await keys.ReadAsync(
            _savedLastBatchRevision > revision ? [.. StatusKeys, "floor", name] : StatusKeys
        );
        return FindReportedDataLoss(result)
            ?? (
                _savedLastBatchRevision > revision
                && result[name]?.CreateRevision != _savedLastBatchRevision
                && result.LogStartRevision <= _savedLastBatchRevision
                    ? await PublishEtcdRollbackAsync()
                    : null
            );
    }

    /// <summary>
    /// Saves the key and revision of the last batch, so that a rollback of etcd is detected even after a restart.
    /// </summary>
    public void SaveLastBatchMarker(EtcdKeyValue? batch)
    {
        lock (_markerFileLock)
        {
            try
            {
                if (IsNewerThanSaved(batch))
                {
                    AtomicFile.Save(
                        context.Disk,
                        LastBatchMarkerFileName,
                        Encoding.UTF8.GetBytes(
                            $"{batch!.CreateRevision} {batch.RelativeKey[EtcdBatchId.LogKeyPrefix.Length..]}"
                        )
                    );
                    _savedLastBatchRevision = batch.CreateRevision;
                }
            }
            catch (DiskFullException)
            {
                // The member rejects commands while its disk is full. The maintenance loop retries this write.
            }
        }
    }

    public bool IsNewerThanSaved(EtcdKeyValue? batch) =>
        batch?.CreateRevision > Volatile.Read(ref _savedLastBatchRevision);

    /// <summary>
    /// Writes the key <c>lost</c> to tell all members that etcd was rolled back. Members that never received the lost
    /// batches cannot detect the rollback themselves.
    /// </summary>
    /// <returns>The error with which this member must stop.</returns>
    public async Task<MemberInvariantException> PublishEtcdRollbackAsync()
    {
        try
        {
            if (await _registry.ReadAsync(ClusterId) is ExternalLogState.InUse log && log.ClusterId == ClusterId)
            {
                await keys.WriteIfAsync(
                    keys.CreateAbsentCondition("lost"),
                    keys.CreatePutOp("lost", _ownHandshake.From.Value)
                );
            }
        }
        catch (RpcException failure) when (EtcdError.IsNoSpace(failure))
        {
            // etcd is full, so this member cannot write the key that reports the data loss. This is safe for now,
            // because a full etcd also rejects the other members' commands.
        }

        return CreateDataLossException("this member");
    }

    /// <summary>Checks the <see cref="StatusKeys"/> in a result.</summary>
    /// <exception cref="MemberInvariantException">etcd was rolled back, or the cluster's keys were deleted.</exception>
    /// <exception cref="ClusterTerminatedException">The cluster was terminated, and its log is incomplete.</exception>
    public void ThrowIfLogIsLost(EtcdReadResult result)
    {
        ThrowIfTerminatedLogIsDeleted(result);
        if (FindReportedDataLoss(result) is { } error)
        {
            throw error;
        }
    }

    /// <param name="dataStatus">A sentence that says what this member's data directory holds.</param>
    public ClusterTerminatedException CreateTerminatedException(string dataStatus) =>
        new($"Cluster {ClusterId} was terminated with 'ordo cluster terminate', and cannot run again. {dataStatus}");

    private void ThrowIfTerminatedLogIsDeleted(EtcdReadResult result)
    {
        if (result[EtcdClusterRegistry.TerminatedKey] is not null && result[EtcdBatchId.LogEndKey] is null)
        {
            throw CreateTerminatedException(
                "Its log has been deleted from etcd, so this member's data may lack the last changes."
            );
        }
    }

    /// <summary>
    /// Creates the keys of a restored cluster, whose time continues from the backup. This may be repeated until the
    /// member has run, because the other members cannot serve without its snapshot.
    /// </summary>
    private async Task CreateRestoredClusterAsync()
    {
        var timeMs =
            _recoveredClusterTimeMs > 0 ? _recoveredClusterTimeMs : context.Clock.GetUtcNow().ToUnixTimeMilliseconds();
        while (await _registry.ReadAsync(ClusterId) is ExternalLogState.Empty)
        {
            await _registry.TryCreateAsync(ClusterId, EtcdLogMachine.RestoredStateRevision, timeMs);
        }
    }

    private async Task EnsureSameClusterAsync()
    {
        switch (await _registry.ReadAsync(ClusterId))
        {
            case ExternalLogState.Empty:
                throw CreateNotRegisteredException();
            case ExternalLogState.Occupied occupied:
                throw new MemberInvariantException(occupied.Reason);
            case ExternalLogState.InUse found when found.ClusterId != ClusterId:
                throw new MemberInvariantException(
                    $"This member belongs to cluster {ClusterId}, but the key prefix '{keys.KeyPrefix}' in etcd holds "
                        + $"cluster {found.ClusterId}. Check etcd:prefix and the path of the data directory. A "
                        + "restored cluster needs an unused prefix."
                );
        }
    }

    private MemberInvariantException CreateNotRegisteredException() =>
        new(
            $"This member belongs to cluster {ClusterId}, but etcd has no record of its data directory under the key "
                + $"prefix '{keys.KeyPrefix}'. Check that etcd:servers and etcd:prefix have not changed. If etcd has "
                + "lost the keys, set a new etcd:prefix and rebuild the cluster with 'ordo cluster recover'."
        );

    private Exception? FindReportedDataLoss(EtcdReadResult result)
    {
        if (result["lost"] is { } reporter)
        {
            return result[EtcdClusterRegistry.TerminatedKey] is null
                ? CreateDataLossException($"member {reporter.ValueAsNumber}")
                : CreateTerminatedException("etcd has lost commands, so this member's data may lack the last changes.");
        }

        // A member that has received no batch cannot notice from the log that all keys were deleted. The end of the log
        // may have been among them.
        var isRegistered = result[EtcdClusterRegistry.ClusterIdKey]?.ValueAsText == ClusterId.ToString();
        return isRegistered ? null : CreateDataLossException("this member");
    }

    private MemberInvariantException CreateDataLossException(string memberName) =>
        new(
            $"etcd has lost commands that {memberName} had received under the key prefix '{keys.KeyPrefix}'. "
                + "Set a new etcd:prefix, and run 'ordo cluster recover' with --config on the most up-to-date data "
                + "directory."
        );
}
