using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Operations.RequestFields;

namespace Ordo.Server.Operations;

/// <summary>
/// Takes backups, and unblocks sequences after a restore. A backup lacks the IDs that were issued after it was taken.
/// To avoid repeating those IDs, Ordo blocks restored sequences until an operator unblocks them. The code calls such a
/// block a fence.
/// </summary>
internal static class BackupOperations
{
    /// <summary>Backups are limited to 25 MB/s. An unthrottled backup reduces ID throughput by about a third.</summary>
    private const double MaxBytesPerMs = 25_000;

    private const int MaxChunkBytes = 64 * 1024;

    public static readonly ServerStreamOperation<BackupRequest, BackupChunk> Backup = new(
        Cluster.Descriptor,
        nameof(Backup),
        Permission.Admin
    )
    {
        Target = _ => "",
        Level = request => request.Level,
        Run = StreamBackupAsync,
    };

    public static readonly ReadOperation<ListRequest, ListFencesReply> ListFences = new(
        Cluster.Descriptor,
        nameof(ListFences),
        Permission.Admin
    )
    {
        Target = _ => "",
        Level = request => request.Level,
        Validate = request => ValidateList(request, "sequence"),
        Read = ReadFences,
    };

    public static readonly CommandOperation<ReleaseFenceRequest, ReleaseFenceReply> ReleaseFence = new(
        Cluster.Descriptor,
        nameof(ReleaseFence)
    )
    {
        // An empty name makes the command unblock every restored sequence. Accept an empty name only if request.All is
        // true, so that a client cannot do this by accident.
        Validate = request => request.All ? null : SequenceRules.ValidateName(request.Name),
        ToCommand = request => new ReleaseFenceCommand(request.Name, request.AboveId, request.Advance)
        {
            LastUsedNumbers = [.. request.AboveNumbers],
            AllowNewNamesOrPeriods = request.AllowNew,
            IsSequenceNeverUsed = request.NeverUsed,
        },
        Session = request => request.Session,
        Errors =
        [
            SequenceNotFound,
            SequenceExhausted,
            ConfigurationMismatch,
            FencedAfterRestore,
            NotARegister,
            NumberRequired,
            NumberAmbiguous,
            PeriodNotFound,
            SeriesConflict,
            SeriesLimitExceeded,
            SequenceQuotaExceeded,
            RegisterQuotaExceeded,
        ],
    };

    private static async IAsyncEnumerable<OperationResult<BackupChunk>> StreamBackupAsync(
        BackupRequest request,
        OperationCall call,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var snapshot = await call.ReadAsync<StateSnapshot>(Permission.Admin, "", request.Level, state =>
            state.CreateSnapshot()
        );
        if (snapshot.IsError)
        {
            yield return snapshot.Error;
            yield break;
        }

        // BackupFile.Write blocks until the whole backup is written. Run it on a dedicated thread, and receive its
        // chunks through a channel.
        var chunks = Channel.CreateBounded<BackupChunk>(capacity: 1);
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
        ChannelWriter<BackupChunk> chunks,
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

                chunks.WriteAsync(new BackupChunk { Data = data }).AsTask().GetAwaiter().GetResult();
            }
        }
    }

    private static OperationResult<ListFencesReply> ReadFences(ListRequest request, IStateView state)
    {
        var fences = state.Sequences.ListActiveRestoreFences();
        var page = fences
            .Where(fence => string.CompareOrdinal(fence.SequenceName, request.After) > 0)
            .Where(fence => fence.SequenceName.StartsWith(request.Prefix, StringComparison.Ordinal))
            .GroupBy(fence => fence.SequenceName)
            .Take(GetPageSize(request))
            .SelectMany(fencesOfSequence => fencesOfSequence);
        return new ListFencesReply
        {
            Fences = { page.Select(ToFence) },
            NewNames = fences is [{ SequenceName: "" } newNames, ..] ? ToFence(newNames) : null,
        };
    }

    private static Fence ToFence(RestoreFence fence) =>
        new()
        {
            Sequence = fence.SequenceName,
            PeriodStart = RegisterOperations.FormatDate(fence.PeriodStartDate),
            NeedsLastNumber = fence.State == RestoreFenceState.Inherited,
            BackupTimeMs = fence.BackupTimeMs,
            Series = fence.Series,
        };
}
