using System.Runtime.CompilerServices;
using System.Threading.Channels;
using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;

namespace Ordo.Server.Operations;

/// <summary>Takes backups, and resumes sequences after a restore.</summary>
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

    public static readonly CommandOperation<ResumeRequest, ResumeReply> Resume = new(
        Sequences.Descriptor,
        nameof(Resume)
    )
    {
        Validate = request =>
            request is { UsedNumbers: null, NoNumbers: false, Omitted: null }
                ? "The request does not say which numbers are in use. Send the used numbers, state that there are "
                    + "none, or state that your complete records omit the sequence."
                : null,
        ToCommand = request => new ResumeSequenceCommand(request.Name, ToEvidence(request)),
        Session = request => request.Session,
        ToReply = (_, result) => ToResumeReply(result),
        Errors = [.. SequenceOperations.Advance.Errors, SequenceSuspended],
    };

    public static readonly CommandOperation<ResumeNewNamesRequest, ResumeReply> ResumeNewNames = new(
        Cluster.Descriptor,
        nameof(ResumeNewNames)
    )
    {
        Validate = request =>
            request.AllSequencesCreated
                ? null
                : "The request does not state that all sequences are created. Create every sequence that has numbers "
                    + "in use, and then set allSequencesCreated to true.",
        ToCommand = _ => new ResumeNewNamesCommand(),
        Session = request => request.Session,
        ToReply = (_, result) => ToResumeReply(result),
        Errors = [SequenceSuspended],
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

    private static ResumeEvidence ToEvidence(ResumeRequest request) =>
        request switch
        {
            { NoNumbers: true } => new ResumeEvidence.NoNumbers(),
            { Omitted: { } omitted } => new ResumeEvidence.Omitted(omitted.HasSkip ? omitted.Skip : null),
            _ => new ResumeEvidence.UsedNumbers(
                [.. request.UsedNumbers?.Numbers ?? []],
                request.UsedNumbers is { HasMore: true }
            ),
        };

    private static ResumeReply ToResumeReply(CommandResult result) =>
        new() { Changed = result.GetPayload<ResumeOutcome>().HasChanged };
}
