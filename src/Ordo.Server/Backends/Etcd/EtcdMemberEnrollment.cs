using System.Globalization;
using System.Text;
using Grpc.Core;
using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Replication.Wire;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Backends.Etcd;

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

    /// <summary>The key that holds <see cref="FormatVersion"/>. It is written when a cluster is bootstrapped.</summary>
    private const string FormatKey = "format";

    /// <summary>The version of all keys and values below a prefix. Version 1 had no <see cref="FormatKey"/>.</summary>
    private const long FormatVersion = 6;

    private readonly Lock _markerFileLock = new();
    private readonly Handshake _ownHandshake = context.LocalHandshake;
    private readonly long _recoveredClusterTimeMs = recovered.StateMachineState.ClusterTimeMs;
    private readonly long _incarnation = (long)recovered.IncarnationRecord.Incarnation;
    private long _savedLastBatchRevision;

    private string DirectoryIdKey => $"directories/{_ownHandshake.From}";

    private string IncarnationKey => $"starts/{_ownHandshake.From}";

    private string DirectoryId => _ownHandshake.DirectoryId.ToString();

    /// <summary>
    /// Registers the member and its data directory in etcd. Returns null on success, or the reason why the member has
    /// to wait for a cluster.
    /// </summary>
    /// <param name="revision">The revision at which the member's snapshot ends.</param>
    /// <exception cref="MemberInvariantException">The data directory does not match the keys in etcd.</exception>
    public async Task<string?> TryEnrollAsync(long revision, bool bootstrap)
    {
        var lastBatch = AtomicFile.TryLoad(context.Disk, LastBatchMarkerFileName);
        var isRestored = revision == EtcdSequencer.RestoredStateRevision;
        EtcdReadResult result;
        while ((result = await ReadEnrollmentAsync())[DirectoryIdKey] is null)
        {
            if (lastBatch is not null)
            {
                throw new MemberInvariantException(
                    "This member has run before, but etcd has no record of the member under the key prefix "
                        + $"'{keys.KeyPrefix}'. Check that etcd:servers and etcd:prefix have not changed."
                );
            }

            List<Handshake> others =
            [
                .. result.GetKeyValuesWithPrefix("members/").Select(other => other.ValueAsHandshake),
            ];
            if (others.Count == 0 && !isRestored)
            {
                if (!bootstrap)
                {
                    return $"There is no cluster under the key prefix '{keys.KeyPrefix}' in etcd, so this member is "
                        + "waiting. Check etcd:prefix. To create a new cluster, start one member with --bootstrap.";
                }

                if (await EtcdPeerProbe.FindObstacleToBootstrapAsync(context) is { } reason)
                {
                    if ((await keys.ReadAsync("members/")).GetKeyValuesWithPrefix("members/").Any())
                    {
                        // Another member has just bootstrapped a cluster under this key prefix. Try to join it.
                        continue;
                    }

                    return "This member will not bootstrap a new cluster. There is no cluster under the key "
                        + $"prefix '{keys.KeyPrefix}' in etcd, but "
                        + reason;
                }
            }

            EnsureSameCluster(others, isRestored);

            // Start the cluster time of a new cluster at the current Unix time, so that its values resemble real dates.
            // A restored cluster continues from the time in its backup.
            RequestOp[] bootstrapOps =
                others.Count > 0
                    ? []
                    :
                    [
                        keys.CreatePutOp(FormatKey, FormatVersion),
                        keys.CreatePutOp("floor", revision),
                        keys.CreatePutOp(
                            "clock",
                            _recoveredClusterTimeMs > 0
                                ? _recoveredClusterTimeMs
                                : context.Clock.GetUtcNow().ToUnixTimeMilliseconds()
                        ),
                    ];
            await keys.WriteIfAsync(
                keys.CreateNotModifiedSinceCondition(EtcdKeyRange.ForKeyOrPrefix("members/"), result.Revision),
                [keys.CreatePutOp(DirectoryIdKey, DirectoryId), CreateHandshakePutOp(), .. bootstrapOps]
            );
        }

        if (result[DirectoryIdKey]!.ValueAsText != DirectoryId)
        {
            throw new MemberInvariantException(
                $"Member {_ownHandshake.From} is registered under the key prefix '{keys.KeyPrefix}' in etcd with a "
                    + "different data directory. Another cluster may be using the same prefix. Give each cluster a "
                    + "prefix of its own (etcd:prefix). If the original directory is lost, use a member ID that "
                    + "has never been used."
            );
        }

        if (result[IncarnationKey]?.ValueAsNumber > _incarnation)
        {
            throw new MemberInvariantException(
                $"This is an older copy of the directory of member {_ownHandshake.From}. According to etcd, the "
                    + "member has been started again since this copy was made. Put the newest directory back. If "
                    + "that directory is lost, use an empty directory and a member ID that has never been used."
            );
        }

        if (lastBatch is null)
        {
            AtomicFile.Save(context.Disk, LastBatchMarkerFileName, "0 "u8);
        }

        await keys.WriteAsync(CreateHandshakePutOp(), keys.CreatePutOp(IncarnationKey, _incarnation));
        return null;
    }

    /// <summary>Returns an error if etcd was rolled back before the member started, or null otherwise.</summary>
    /// <remarks>
    /// A file in the data directory names the last batch that the member received. If that batch is newer than the
    /// member's snapshot and has not been trimmed, etcd must still have it.
    /// </remarks>
    public async Task<MemberInvariantException?> DetectEtcdDataLossAsync(long revision)
    {
        var lastBatch = Encoding.UTF8.GetString(AtomicFile.TryLoad(context.Disk, LastBatchMarkerFileName)!).Split(' ');
        (_savedLastBatchRevision, var name) = (
            long.Parse(lastBatch[0], CultureInfo.InvariantCulture),
            EtcdBatchId.LogKeyPrefix + lastBatch[1]
        );
        var result = await keys.ReadAsync(_savedLastBatchRevision > revision ? ["lost", "floor", name] : ["lost"]);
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
            if ((await keys.ReadAsync(DirectoryIdKey))[DirectoryIdKey]?.ValueAsText == DirectoryId)
            {
                await keys.WriteIfAsync(
                    keys.CreateAbsentCondition("lost"),
                    keys.CreatePutOp("lost", _ownHandshake.From.Value)
                );
            }
        }
        catch (RpcException failure) when (EtcdConnection.IsNoSpaceError(failure))
        {
            // etcd is full, so this member cannot write the key that reports the data loss. This is safe for now,
            // because a full etcd also rejects the other members' commands.
        }

        return CreateDataLossException("this member");
    }

    /// <exception cref="MemberInvariantException">A member has reported that etcd was rolled back.</exception>
    public void ThrowIfDataLossReported(EtcdReadResult result)
    {
        if (FindReportedDataLoss(result) is { } error)
        {
            throw error;
        }
    }

    /// <exception cref="MemberInvariantException">The prefix holds a cluster in another format.</exception>
    private async Task<EtcdReadResult> ReadEnrollmentAsync()
    {
        var result = await keys.ReadAsync(FormatKey, DirectoryIdKey, IncarnationKey, "members/");
        var version = result[FormatKey]?.ValueAsNumber ?? 1;
        if (version != FormatVersion && result.GetKeyValuesWithPrefix("members/").Any())
        {
            throw new MemberInvariantException(
                $"The keys under the key prefix '{keys.KeyPrefix}' in etcd have format {version}, which another "
                    + $"version of Ordo wrote. This version reads only format {FormatVersion} and has changed "
                    + "nothing. Run the version that wrote the keys, or use another prefix (etcd:prefix)."
            );
        }

        return result;
    }

    private MemberInvariantException? FindReportedDataLoss(EtcdReadResult result) =>
        result["lost"] is { } reporter ? CreateDataLossException($"member {reporter.ValueAsNumber}") : null;

    private MemberInvariantException CreateDataLossException(string memberName) =>
        new(
            $"etcd has lost commands that {memberName} had received. Either etcd was restored from an older "
                + $"snapshot, or keys under the key prefix '{keys.KeyPrefix}' were deleted. This member has saved "
                + "the state that it could recover. To rebuild the cluster from that state, see "
                + "docs/guides/etcd.md."
        );

    /// <summary>
    /// Checks a new member's settings. The cluster name and the peer addresses must match those registered in etcd.
    /// </summary>
    private void EnsureSameCluster(List<Handshake> others, bool isRestored)
    {
        if (isRestored && others.Count > 0)
        {
            throw new MemberInvariantException(
                $"A cluster already exists under the key prefix '{keys.KeyPrefix}' in etcd. Set etcd:prefix "
                    + "to an unused prefix for the restored cluster."
            );
        }

        if (
            others.Exists(other => other.SenderConfiguration?.ClusterId != _ownHandshake.SenderConfiguration!.ClusterId)
        )
        {
            throw new MemberInvariantException(
                $"The cluster under the key prefix '{keys.KeyPrefix}' in etcd has a different name than the one in "
                    + "this member's settings. Give each cluster a prefix of its own (etcd:prefix), and use the "
                    + "same cluster:name on all of its members."
            );
        }

        // etcd may still hold registrations of members that are no longer in the member list of this member's startup
        // options.
        var listed = others.FindAll(other => FindPeerAddress(other) is not null);
        if (
            (listed.Count > 0 ? listed : others).Find(other => FindPeerAddress(other) != other.PeerAddress) is
            { } mismatched
        )
        {
            throw new MemberInvariantException(
                $"Member {mismatched.From} is registered under the key prefix '{keys.KeyPrefix}' in etcd with the "
                    + $"address {mismatched.PeerAddress}, but the local member list has "
                    + $"{FindPeerAddress(mismatched) ?? "no such member"}. "
                    + "Give each cluster a prefix of its own (etcd:prefix), "
                    + "and use the same member list on all of its members."
            );
        }

        string? FindPeerAddress(Handshake other) => _ownHandshake.SenderConfiguration![other.From.Value]?.PeerAddress;
    }

    private RequestOp CreateHandshakePutOp()
    {
        var writer = new ByteWriter();
        HandshakeCodec.Write(writer, _ownHandshake);
        return keys.CreatePutOp($"members/{_ownHandshake.From}", writer.WrittenMemory);
    }
}
