using Ordo.Primitives;
using Ordo.Replication;
using Ordo.Server.Runtime;
using Ordo.Storage;

namespace Ordo.Server.Backends.Etcd;

/// <summary>
/// Whoever comes when the log is cut gets the snapshot of another member, through etcd, which both reach for certain.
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
    /// Tells where the snapshot ends with which the member begins, whatever was told before: it needs no other one.
    /// </summary>
    public Task PublishRevisionAndClearRequestAsync() =>
        keys.WriteAsync(
            keys.CreatePutOp($"covered/{_selfId}", sequencer.Query(log => log.SnapshotRevision)),
            keys.CreateDeleteOp(SnapshotRequestKey),
            keys.CreateDeleteOp($"snapshot/{_selfId}/")
        );

    /// <summary>Asks for a snapshot, and gives it to the member.</summary>
    public async Task RequestAndInstallSnapshotAsync(CancellationToken stop)
    {
        await keys.WriteAsync(keys.CreatePutOp(SnapshotRequestKey, ""));
        while (
            (await keys.ReadAsync(SnapshotRequestKey))[SnapshotRequestKey]?.ValueAsText is not { Length: > 0 } sender
            || !await TryDownloadAndInstallAsync(sender)
        )
        {
            await Task.Delay(EtcdDriver.MaintenanceInterval, stop);
        }

        await PublishRevisionAndClearRequestAsync();
    }

    /// <summary>Lays the newest snapshot out for each member that asks.</summary>
    /// <param name="freeBytes">How many bytes etcd may take.</param>
    public async Task ServeRequestsAsync(EtcdReadResult result, long freeBytes)
    {
        foreach (var request in result.GetKeyValuesWithPrefix("wanted/").Where(request => request.Value.IsEmpty))
        {
            if (sequencer.Query(log => log.SnapshotRevision) < result.LogStartRevision)
            {
                context.PostInput(new SnapshotDueInput()); // It is lent the next time.
                return;
            }

            try
            {
                await UploadAsync(request, freeBytes);
            }
            catch (CorruptFileException corruption)
            {
                context.PostInput(new DiskCorruptionFoundInput(corruption.MessageWithoutAdvice)); // It is written anew, and lent the next time.
            }
        }
    }

    /// <summary>False when the member has not taken all of it: a disk without room forgets what it has.</summary>
    private async Task<bool> TryDownloadAndInstallAsync(string sender)
    {
        for (var offset = 0L; offset < long.MaxValue; )
        {
            if ((await keys.ReadAsync($"snapshot/{_selfId}/{sender}/{offset:x16}")).KeyValues is not [var stored])
            {
                await keys.WriteAsync(keys.CreatePutOp(SnapshotRequestKey, "")); // A lender whose answer was lost has taken it back.
                return false;
            }

            var chunk = stored.ValueAsSnapshotPart;
            if (chunk.Bytes.IsEmpty)
            {
                throw new MemberInvariantException(
                    $"The state of this cluster takes {(chunk.TotalBytes + 1023) >> 10} KiB, and etcd has no room to pass it on. Raise etcd:maxBytes for all members while this one comes."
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
            await keys.WriteAsync(keys.CreateDeleteOp(chunkPrefix)); // Somebody else was quicker.
        }
    }
}
