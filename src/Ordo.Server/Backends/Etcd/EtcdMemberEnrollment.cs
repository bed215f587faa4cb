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
/// Makes sure that a member's directory and the keys below a prefix are of one cluster, and of one history.
/// </summary>
internal sealed class EtcdMemberEnrollment(PrefixedEtcdStore keys, LogBackendContext context)
{
    private const string LastBatchMarkerFileName = "etcd"; // The newest batch that the member had, which may be newer than its snapshot.

    /// <summary>The key that holds <see cref="FormatVersion"/>. It is written when a cluster is bootstrapped.</summary>
    private const string FormatKey = "format";

    /// <summary>The version of all keys and values below a prefix. Version 1 had no <see cref="FormatKey"/>.</summary>
    private const long FormatVersion = 2;

    private readonly Lock _markerFileLock = new();
    private readonly Handshake _ownHandshake = context.LocalHandshake;
    private readonly long _recoveredClusterTimeMs = context.RecoveredState.StateMachineState.ClusterTimeMs;
    private readonly long _incarnation = (long)context.RecoveredState.IncarnationRecord.Incarnation;
    private long _savedLastBatchRevision;

    private string DirectoryIdKey => $"directories/{_ownHandshake.From}";

    private string IncarnationKey => $"starts/{_ownHandshake.From}";

    private string DirectoryId => _ownHandshake.DirectoryId.ToString();

    /// <summary>
    /// Enrolls the member. Returns null on success, or the reason why the member has to wait for a cluster.
    /// </summary>
    /// <param name="revision">Where its snapshot ends.</param>
    /// <exception cref="MemberInvariantException">It does not belong here.</exception>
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
                    $"Nothing below '{keys.KeyPrefix}' in etcd knows this member, which has run before: this is another etcd, or another prefix (etcd:prefix)."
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
                    return $"Below '{keys.KeyPrefix}' in etcd there is no cluster, and this member waits for one. See "
                        + "whether etcd:prefix is right; to begin a new cluster, start a member once with --bootstrap.";
                }

                if (await EtcdPeerProbe.FindObstacleToBootstrapAsync(context) is { } reason)
                {
                    if ((await keys.ReadAsync("members/")).GetKeyValuesWithPrefix("members/").Any())
                    {
                        continue; // The peer has bootstrapped this very cluster in the meantime.
                    }

                    return $"This member does not bootstrap. There is no cluster below '{keys.KeyPrefix}' in etcd, but "
                        + reason;
                }
            }

            EnsureSameCluster(others, isRestored);

            // A new cluster's age begins at the wall clock of whoever comes first, so that people can read times.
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
                                : TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()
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
                $"Below '{keys.KeyPrefix}' in etcd another directory is member {_ownHandshake.From}. Give each cluster a prefix of its own (etcd:prefix). If the directory of this member was lost, give the new one a number that no member had."
            );
        }

        if (result[IncarnationKey]?.ValueAsNumber > _incarnation)
        {
            throw new MemberInvariantException(
                $"This is an older copy of the directory of member {_ownHandshake.From}, which has been started since. Put the newest one back; if it is lost, give a new one a number that no member had."
            );
        }

        if (lastBatch is null)
        {
            AtomicFile.Save(context.Disk, LastBatchMarkerFileName, "0 "u8);
        }

        await keys.WriteAsync(CreateHandshakePutOp(), keys.CreatePutOp(IncarnationKey, _incarnation));
        return null;
    }

    /// <summary>Why the member stops when etcd was set back before it has started; else null.</summary>
    /// <remarks>What it had beyond its snapshot must be there, unless the log was cut behind it.</remarks>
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
    /// Notes the newest batch that the member has, so that an etcd that was set back is known after a restart, too.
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
                // The member refuses commands until there is room, and then this is noted.
            }
        }
    }

    public bool IsNewerThanSaved(EtcdKeyValue? batch) =>
        batch?.CreateRevision > Volatile.Read(ref _savedLastBatchRevision);

    /// <summary>
    /// Tells members that had less, and so cannot notice it, that etcd was set back. Gives why this one stops.
    /// </summary>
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
            // Nor does it take the commands of the others.
        }

        return CreateDataLossException("this member");
    }

    /// <exception cref="MemberInvariantException">Some member has found that etcd was set back.</exception>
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
                $"The keys below '{keys.KeyPrefix}' in etcd have format {version}, which another version of Ordo wrote. "
                    + $"This version reads only format {FormatVersion} and has changed nothing. Run that version on this "
                    + "prefix, or use another prefix (etcd:prefix)."
            );
        }

        return result;
    }

    private MemberInvariantException? FindReportedDataLoss(EtcdReadResult result) =>
        result["lost"] is { } reporter ? CreateDataLossException($"member {reporter.ValueAsNumber}") : null;

    private MemberInvariantException CreateDataLossException(string memberName) =>
        new(
            $"etcd does not hold the newest commands of {memberName} any more: it was set back to an older snapshot, or somebody removed keys below '{keys.KeyPrefix}'. This member has saved what it had, or what is left in etcd. How to go on with that: 'On an etcd' in docs/OPERATIONS.md."
        );

    /// <summary>
    /// Whoever comes for the first time must know the name of the cluster, and look for the others where they are.
    /// </summary>
    private void EnsureSameCluster(List<Handshake> others, bool isRestored)
    {
        if (isRestored && others.Count > 0)
        {
            throw new MemberInvariantException(
                $"Below '{keys.KeyPrefix}' in etcd there is a cluster already. Give the restored one a new prefix (etcd:prefix)."
            );
        }

        if (
            others.Exists(other => other.SenderConfiguration?.ClusterId != _ownHandshake.SenderConfiguration!.ClusterId)
        )
        {
            throw new MemberInvariantException(
                $"Below '{keys.KeyPrefix}' in etcd there is a cluster of another name. Give each cluster a prefix of its own (etcd:prefix), and all its members the same cluster:name."
            );
        }

        var listed = others.FindAll(other => FindPeerAddress(other) is not null); // Some may have been taken out of the list.
        if (
            (listed.Count > 0 ? listed : others).Find(other => FindPeerAddress(other) != other.PeerAddress) is
            { } mismatched
        )
        {
            throw new MemberInvariantException(
                $"Below '{keys.KeyPrefix}' in etcd member {mismatched.From} is at {mismatched.PeerAddress}, and the list of members here says {FindPeerAddress(mismatched) ?? "that there is none"}. Give each cluster a prefix of its own (etcd:prefix), and all its members the same list."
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
