using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Sends a snapshot to a lagging member when etcd no longer has the log entries that the member needs. The transfer
/// goes through etcd, because the members have no connections to each other.
/// </summary>
internal sealed class EtcdSnapshotTransfer(
    PrefixedEtcdStore keys,
    SynchronizedEtcdSequencer sequencer,
    LogBackendContext context
)
{
    private readonly MemberId _selfId = context.LocalHandshake.From;

    private string SnapshotRequestKey => $"wanted/{_selfId}";

    /// <summary>
    /// Writes the revision of this member's snapshot to etcd, even if etcd holds a higher value for this member. Also
    /// deletes this member's snapshot request and the snapshot parts that other members uploaded for it.
    /// </summary>
    public Task ResetProgressAsync() =>
        keys.WriteAsync(
            keys.CreatePutOp($"covered/{_selfId}", sequencer.Query(log => log.SnapshotRevision)),
            keys.CreateDeleteOp(SnapshotRequestKey),
            keys.CreateDeleteOp($"snapshot/{_selfId}/")
        );

    /// <summary>Requests a snapshot from the other members, and retries until one is installed.</summary>
    public async Task FetchSnapshotAsync(CancellationToken stop)
    {
        await keys.WriteAsync(keys.CreatePutOp(SnapshotRequestKey, ""));
        while (
            (await keys.ReadAsync(SnapshotRequestKey))[SnapshotRequestKey]?.ValueAsText is not { Length: > 0 } sender
            || !await TryInstallFromAsync(sender)
        )
        {
            await Task.Delay(EtcdDriver.MaintenanceInterval, context.Clock, stop);
        }

        await ResetProgressAsync();
    }

    /// <summary>Uploads the newest snapshot for each member that has requested one.</summary>
    /// <param name="freeBytes">How many more bytes Ordo may write to etcd.</param>
    public async Task ServeRequestsAsync(EtcdReadResult result, long freeBytes)
    {
        foreach (var request in result.GetKeyValuesWithPrefix("wanted/").Where(request => request.Value.IsEmpty))
        {
            if (sequencer.Query(log => log.SnapshotRevision) < result.LogStartRevision)
            {
                // This member's snapshot is older than the log in etcd. Start a new snapshot for a later call to
                // upload.
                context.PostInput(new SnapshotDueInput());
                return;
            }

            try
            {
                await UploadAsync(request, freeBytes);
            }
            catch (CorruptFileException corruption)
            {
                // Reporting the corrupt file makes the member write a new snapshot. A later call uploads that snapshot.
                context.ReportCorruption(corruption.MessageWithoutAdvice);
            }
        }
    }

    /// <summary>
    /// Downloads and installs a snapshot. Returns false if a part is missing or was not written in time, for example
    /// because the disk is full. The transfer must then start again.
    /// </summary>
    private async Task<bool> TryInstallFromAsync(string sender)
    {
        for (var offset = 0L; offset < long.MaxValue; )
        {
            if ((await keys.ReadAsync($"snapshot/{_selfId}/{sender}/{offset:x16}")).KeyValues is not [var stored])
            {
                // The part is missing, so request a new upload. A sender can delete its own upload by mistake. It marks
                // the request as served, misses etcd's response, and retries. The retry finds the request already
                // served, so the sender concludes that its upload is not needed.
                await keys.WriteAsync(keys.CreatePutOp(SnapshotRequestKey, ""));
                return false;
            }

            var chunk = stored.ValueAsSnapshotPart;
            if (chunk.Bytes.IsEmpty)
            {
                throw new MemberInvariantException(
                    $"etcd has too little free space to transfer a snapshot of {(chunk.TotalBytes + 1023) >> 10} KiB. "
                        + "Raise etcd:maxBytes for all members until this member has caught up."
                );
            }

            sequencer.Update(log => log.DeliverSnapshotPart(chunk));
            offset = offset + chunk.Bytes.Length < chunk.TotalBytes ? offset + chunk.Bytes.Length : long.MaxValue;
            if (!await sequencer.WaitUntilAsync(log => log.AcknowledgedSnapshotBytes >= offset))
            {
                return false;
            }
        }

        return true;
    }

    private async Task UploadAsync(EtcdKeyValue request, long freeBytes)
    {
        var chunkPrefix = $"snapshot/{request.RelativeKey["wanted/".Length..]}/{_selfId}/";
        await keys.WriteAsync(keys.CreateDeleteOp(chunkPrefix));
        foreach (var part in context.ReadSnapshot())
        {
            var fits = 2 * part.TotalBytes <= freeBytes;
            await keys.WriteAsync(
                keys.CreatePutOp(
                    $"{chunkPrefix}{part.Offset:x16}",
                    EtcdKeyValue.EncodeSnapshotPart(fits ? part : part with { Bytes = default })
                )
            );
            if (!fits)
            {
                break;
            }
        }

        if (
            !await keys.WriteIfAsync(
                keys.CreateUnchangedCondition(request),
                keys.CreatePutOp(request.RelativeKey, $"{_selfId}")
            )
        )
        {
            await keys.WriteAsync(keys.CreateDeleteOp(chunkPrefix)); // The request has already been served.
        }
    }
}
