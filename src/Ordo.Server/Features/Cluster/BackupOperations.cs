using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>Takes backups.</summary>
internal static class BackupOperations
{
    /// <summary>Backups are limited to 25 MB/s. An unthrottled backup reduces ID throughput by about a third.</summary>
    private const double MaxBytesPerMs = 25_000;

    private const int MaxChunkBytes = 64 * 1024;

    public static readonly ServerStreamOperation<BackupRequest, BackupResponse> Backup = new(Permission.Backup)
    {
        Run = StreamWithinLimitsAsync,
        Audit = AuditPolicy.Always,
    };

    /// <summary>A complete download proves nothing, because the client's disk may be full.</summary>
    public static readonly ActionOperation<ConfirmBackupRequest, Empty> Confirm = new(Permission.Backup)
    {
        Run = ConfirmAsync,
        Audit = AuditPolicy.Always,
    };

    private static async Task<OperationResult<Empty>> ConfirmAsync(ConfirmBackupRequest request, OperationCall call)
    {
        if (await call.Caller.CatchUpAndCheckPermissionAsync(Permission.Backup, "", call.Timeout) is { } denial)
        {
            return denial;
        }

        call.Member.Metrics.RecordBackup(call.Clock.GetUtcNow());
        return new Empty();
    }

    /// <summary>A backup holds a thread and a snapshot, so only admins may download several at once.</summary>
    private static async IAsyncEnumerable<OperationResult<BackupResponse>> StreamWithinLimitsAsync(
        BackupRequest request,
        OperationCall call,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var user = call.Caller.User;
        if (user is { IsClusterAdmin: false } && !call.Host.RunningBackups.TryAdd(user.Id, call))
        {
            yield return OperationError.Unavailable("This user is already downloading a backup. Retry later.");
            yield break;
        }

        try
        {
            await foreach (var chunk in StreamBackupAsync(request, call, cancellation))
            {
                yield return call.Caller.CheckPermission(Permission.Backup, "") is { } denial ? denial : chunk;
            }
        }
        finally
        {
            call.Host.RunningBackups.TryRemove(new(user?.Id ?? 0, call));
        }
    }

    private static async IAsyncEnumerable<OperationResult<BackupResponse>> StreamBackupAsync(
        BackupRequest request,
        OperationCall call,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var snapshot = await call.ReadAsync<StateSnapshot>(Permission.Backup, "", request.ReadLevel, state =>
            state.CreateSnapshot()
        );
        if (snapshot.IsError)
        {
            yield return snapshot.Error;
            yield break;
        }

        // BackupFile.Write blocks until the whole backup is written. Run it on a dedicated thread, and receive its
        // chunks through a channel.
        var chunks = Channel.CreateBounded<BackupResponse>(capacity: 1);
        var clusterId = call.Member.ClusterId;
        _ = Task.Factory.StartNew(
            () => WriteBackup(clusterId, snapshot.Value, chunks.Writer, call.Clock),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        try
        {
            await foreach (var chunk in chunks.Reader.ReadAllAsync(cancellation))
            {
                yield return chunk;
            }
        }
        finally
        {
            // Close the channel. If the client has disconnected, the backup thread then stops at its next write.
            chunks.Writer.TryComplete();
        }
    }

    private static void WriteBackup(
        Guid clusterId,
        StateSnapshot snapshot,
        ChannelWriter<BackupResponse> chunks,
        TimeProvider clock
    )
    {
        var (startedAt, sentBytes) = (clock.GetTimestamp(), 0L);
        try
        {
            BackupFile.Write(clusterId, snapshot, Send);
            chunks.TryComplete();
        }
#pragma warning disable CA1031 // The reader of the channel receives the exception, unless it has already left.
        catch (Exception failure)
#pragma warning restore CA1031
        {
            chunks.TryComplete(failure);
        }

        void Send(ReadOnlySpan<byte> bytes)
        {
            for (var start = 0; start < bytes.Length; start += MaxChunkBytes)
            {
                var data = ByteString.CopyFrom(bytes.Slice(start, Math.Min(MaxChunkBytes, bytes.Length - start)));
                sentBytes += data.Length;
                var aheadMs = (sentBytes / MaxBytesPerMs) - clock.GetElapsedTime(startedAt).TotalMilliseconds;
                if (aheadMs >= 1)
                {
                    Task.Delay(TimeSpan.FromMilliseconds(aheadMs), clock).GetAwaiter().GetResult();
                }

                chunks.WriteAsync(new BackupResponse { Data = data }).AsTask().GetAwaiter().GetResult();
            }
        }
    }
}
