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
internal sealed class EtcdEnrollment(EtcdKeyStore keys, LogBackendContext context)
{
    private const string LastBatchFileName = "etcd"; // The newest batch that the member had, which may be newer than its snapshot.

    private readonly Lock _fileLock = new();
    private readonly Handshake _handshake = context.Handshake;
    private readonly long _clusterTimeMs = context.RecoveredState.State.ClusterTimeMs;
    private readonly long _incarnation = (long)context.RecoveredState.IncarnationRecord.Incarnation;
    private long _savedRevision;

    private string DirectoryIdKey => $"directories/{_handshake.From}";

    private string IncarnationKey => $"starts/{_handshake.From}";

    private string DirectoryId => _handshake.DirectoryId.ToString();

    /// <summary>
    /// Enrolls the member. Returns null on success, or the reason why the member has to wait for a cluster.
    /// </summary>
    /// <param name="revision">Where its snapshot ends.</param>
    /// <exception cref="MemberInvariantException">It does not belong here.</exception>
    public async Task<string?> TryEnrollAsync(long revision, bool bootstrap)
    {
        var lastBatch = AtomicFile.TryLoad(context.Disk, LastBatchFileName);
        var isRestored = revision == EtcdLeaderAdapter.RestoredStateRevision;
        KeyReadResult result;
        while ((result = await keys.ReadAsync(DirectoryIdKey, IncarnationKey, "members/"))[DirectoryIdKey] is null)
        {
            if (lastBatch is not null)
            {
                throw new MemberInvariantException(
                    $"Nothing below '{keys.Prefix}' in etcd knows this member, which has run before: this is another etcd, or another prefix (etcd:prefix)."
                );
            }

            List<Handshake> others = [.. result.GetKeysWithPrefix("members/").Select(other => other.ValueAsHandshake)];
            if (others.Count == 0 && !isRestored)
            {
                if (!bootstrap)
                {
                    return $"Below '{keys.Prefix}' in etcd there is no cluster, and this member waits for one. See "
                        + "whether etcd:prefix is right; to begin a new cluster, start a member once with --bootstrap.";
                }

                if (await context.CheckPeersBeforeBootstrap() is { } reason)
                {
                    if ((await keys.ReadAsync("members/")).GetKeysWithPrefix("members/").Any())
                    {
                        continue; // The peer has bootstrapped this very cluster in the meantime.
                    }

                    return $"This member does not bootstrap. There is no cluster below '{keys.Prefix}' in etcd, but "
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
                        keys.CreatePutOp("floor", revision),
                        keys.CreatePutOp(
                            "clock",
                            _clusterTimeMs > 0
                                ? _clusterTimeMs
                                : TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds()
                        ),
                    ];
            await keys.WriteIfAsync(
                keys.IfNotModifiedSince(KeyRange.ForKeyOrPrefix("members/"), result.Revision),
                [keys.CreatePutOp(DirectoryIdKey, DirectoryId), CreateHandshakePut(), .. bootstrapOps]
            );
        }

        if (result[DirectoryIdKey]!.ValueAsText != DirectoryId)
        {
            throw new MemberInvariantException(
                $"Below '{keys.Prefix}' in etcd another directory is member {_handshake.From}. Give each cluster a prefix of its own (etcd:prefix). If the directory of this member was lost, give the new one a number that no member had."
            );
        }

        if (result[IncarnationKey]?.ValueAsNumber > _incarnation)
        {
            throw new MemberInvariantException(
                $"This is an older copy of the directory of member {_handshake.From}, which has been started since. Put the newest one back; if it is lost, give a new one a number that no member had."
            );
        }

        if (lastBatch is null)
        {
            AtomicFile.Save(context.Disk, LastBatchFileName, "0 "u8);
        }

        await keys.WriteAsync(CreateHandshakePut(), keys.CreatePutOp(IncarnationKey, _incarnation));
        return null;
    }

    /// <summary>Why the member stops when etcd was set back before it has started; else null.</summary>
    /// <remarks>What it had beyond its snapshot must be there, unless the log was cut behind it.</remarks>
    public async Task<MemberInvariantException?> DetectDataLossAsync(long revision)
    {
        var lastBatch = Encoding.UTF8.GetString(AtomicFile.TryLoad(context.Disk, LastBatchFileName)!).Split(' ');
        (_savedRevision, var name) = (
            long.Parse(lastBatch[0], CultureInfo.InvariantCulture),
            BatchId.LogKeyPrefix + lastBatch[1]
        );
        var result = await keys.ReadAsync(_savedRevision > revision ? ["lost", "floor", name] : ["lost"]);
        return FindReportedDataLoss(result)
            ?? (
                _savedRevision > revision
                && result[name]?.CreateRevision != _savedRevision
                && result.LogStartRevision <= _savedRevision
                    ? await ReportRollbackAsync()
                    : null
            );
    }

    /// <summary>
    /// Notes the newest batch that the member has, so that an etcd that was set back is known after a restart, too.
    /// </summary>
    public void SaveLastBatch(EtcdKeyValue? batch)
    {
        lock (_fileLock)
        {
            try
            {
                if (IsNewerThanSaved(batch))
                {
                    AtomicFile.Save(
                        context.Disk,
                        LastBatchFileName,
                        Encoding.UTF8.GetBytes($"{batch!.CreateRevision} {batch.Name[BatchId.LogKeyPrefix.Length..]}")
                    );
                    _savedRevision = batch.CreateRevision;
                }
            }
            catch (DiskFullException)
            {
                // The member refuses commands until there is room, and then this is noted.
            }
        }
    }

    public bool IsNewerThanSaved(EtcdKeyValue? batch) => batch?.CreateRevision > Volatile.Read(ref _savedRevision);

    /// <summary>
    /// Tells members that had less, and so cannot notice it, that etcd was set back. Gives why this one stops.
    /// </summary>
    public async Task<MemberInvariantException> ReportRollbackAsync()
    {
        try
        {
            if ((await keys.ReadAsync(DirectoryIdKey))[DirectoryIdKey]?.ValueAsText == DirectoryId)
            {
                await keys.WriteIfAsync(keys.IfAbsent("lost"), keys.CreatePutOp("lost", _handshake.From.Value));
            }
        }
        catch (RpcException failure) when (EtcdConnection.IsNoSpaceError(failure))
        {
            // Nor does it take the commands of the others.
        }

        return CreateDataLossException("this member");
    }

    /// <exception cref="MemberInvariantException">Some member has found that etcd was set back.</exception>
    public void ThrowIfDataLost(KeyReadResult result)
    {
        if (FindReportedDataLoss(result) is { } error)
        {
            throw error;
        }
    }

    private MemberInvariantException? FindReportedDataLoss(KeyReadResult result) =>
        result["lost"] is { } reporter ? CreateDataLossException($"member {reporter.ValueAsNumber}") : null;

    private MemberInvariantException CreateDataLossException(string memberName) =>
        new(
            $"etcd does not hold the newest commands of {memberName} any more: it was set back to an older snapshot, or somebody removed keys below '{keys.Prefix}'. This member has saved what it had, or what is left in etcd. How to go on with that: 'On an etcd' in docs/OPERATIONS.md."
        );

    /// <summary>
    /// Whoever comes for the first time must know the name of the cluster, and look for the others where they are.
    /// </summary>
    private void EnsureSameCluster(List<Handshake> others, bool isRestored)
    {
        if (isRestored && others.Count > 0)
        {
            throw new MemberInvariantException(
                $"Below '{keys.Prefix}' in etcd there is a cluster already. Give the restored one a new prefix (etcd:prefix)."
            );
        }

        if (others.Exists(other => other.Configuration?.ClusterId != _handshake.Configuration!.ClusterId))
        {
            throw new MemberInvariantException(
                $"Below '{keys.Prefix}' in etcd there is a cluster of another name. Give each cluster a prefix of its own (etcd:prefix), and all its members the same cluster:name."
            );
        }

        var listed = others.FindAll(other => FindPeerAddress(other) is not null); // Some may have been taken out of the list.
        if (
            (listed.Count > 0 ? listed : others).Find(other => FindPeerAddress(other) != other.PeerAddress) is
            { } mismatched
        )
        {
            throw new MemberInvariantException(
                $"Below '{keys.Prefix}' in etcd member {mismatched.From} is at {mismatched.PeerAddress}, and the list of members here says {FindPeerAddress(mismatched) ?? "that there is none"}. Give each cluster a prefix of its own (etcd:prefix), and all its members the same list."
            );
        }

        string? FindPeerAddress(Handshake other) => _handshake.Configuration![other.From.Value]?.PeerAddress;
    }

    private RequestOp CreateHandshakePut()
    {
        var writer = new ByteWriter();
        HandshakeCodec.Write(writer, _handshake);
        return keys.CreatePutOp($"members/{_handshake.From}", writer.WrittenMemory);
    }
}
