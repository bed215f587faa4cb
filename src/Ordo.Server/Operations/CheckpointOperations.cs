using System.Runtime.CompilerServices;
using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Operations.RequestFields;

namespace Ordo.Server.Operations;

/// <summary>
/// Saves and loads checkpoints. A checkpoint is an application's state after it has applied a topic's messages up to an
/// offset.
/// </summary>
internal static class CheckpointOperations
{
    public static readonly CommandOperation<SaveCheckpointRequest, SaveCheckpointReply> SaveCheckpoint = new(
        Topics.Descriptor,
        nameof(SaveCheckpoint)
    )
    {
        Validate = request =>
            request.Part > int.MaxValue ? $"Invalid part {request.Part}. Use 0 to {int.MaxValue}." : null,
        ToCommand = request =>
            request.HasOffset
                ? new SealCheckpointCommand(
                    request.Topic,
                    request.Upload,
                    ToInt32(request.Part),
                    request.Offset,
                    request.TopicId
                )
                : new CheckpointPartCommand(request.Topic, request.Upload, ToInt32(request.Part), request.Data.Memory),
        Session = request => request.Session,
        Errors = [TopicNotFound, MessageNotFound, CheckpointOutdated, CheckpointIncomplete, TopicQuotaExceeded],
    };

    public static readonly ReadOperation<LoadCheckpointRequest, CheckpointPart> LoadCheckpoint = new(
        Topics.Descriptor,
        nameof(LoadCheckpoint),
        Permission.Read
    )
    {
        Target = request => request.Topic,
        Validate = request => TopicRules.ValidateName(request.Topic),
        Read = ReadPart,
        ReservesMemory = true,
        Errors = [TopicNotFound, CheckpointNotFound],
    };

    public static readonly ServerStreamOperation<GetTopicRequest, CheckpointPart> DownloadCheckpoint = new(
        Topics.Descriptor,
        nameof(DownloadCheckpoint),
        Permission.Read
    )
    {
        Target = request => request.Name,
        Level = request => request.Level,
        Validate = request => TopicRules.ValidateName(request.Name),
        Run = DownloadAsync,
        Errors = [TopicNotFound, CheckpointNotFound],
    };

    private static OperationResult<CheckpointPart> ReadPart(LoadCheckpointRequest request, IStateView state)
    {
        var checkpoint = Find(request.Topic, request.Offset, state);
        if (checkpoint.IsError)
        {
            return checkpoint.Error;
        }

        return request.Part < checkpoint.Value.Parts.Count
            ? ToPart(checkpoint.Value, (int)request.Part)
            : new OperationError(
                CheckpointNotFound,
                $"The checkpoint of topic '{request.Topic}' has no part {request.Part}. Checkpoints are "
                    + "downloaded in parts that are numbered from 0. Request a lower part number."
            );
    }

    private static async IAsyncEnumerable<OperationResult<CheckpointPart>> DownloadAsync(
        GetTopicRequest request,
        OperationCall call,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var checkpoint = await call.ReadAsync(Permission.Read, request.Name, request.Level, state =>
            Find(request.Name, offset: 0, state)
        );
        if (checkpoint.IsError)
        {
            yield return checkpoint.Error;
            yield break;
        }

        // The member sends one part at a time, so reserve only enough memory for the largest part.
        var parts = Enumerable
            .Range(0, checkpoint.Value.Parts.Count)
            .Select(index => ToPart(checkpoint.Value, index))
            .ToList();
        if (call.ReserveMemory(parts.MaxBy(part => part.Data.Length)!) is { } busy)
        {
            yield return busy;
            yield break;
        }

        foreach (var part in parts)
        {
            cancellation.ThrowIfCancellationRequested();
            yield return part;
        }
    }

    /// <param name="offset">The offset of the checkpoint, or 0 for the newest one.</param>
    private static OperationResult<TopicCheckpoint> Find(string topic, long offset, IStateView state)
    {
        if (state.Topics.FindCheckpoint(topic, offset) is { } checkpoint)
        {
            return checkpoint;
        }

        var location = offset == 0 ? "" : $" at offset {offset}";
        return state.Topics.Find(topic) is null
            ? CommandErrors.TopicNotFound(topic)
            : new OperationError(CheckpointNotFound, $"The topic '{topic}' has no checkpoint{location}.");
    }

    private static CheckpointPart ToPart(TopicCheckpoint checkpoint, int index) =>
        new()
        {
            TopicId = checkpoint.TopicId,
            Offset = checkpoint.LastCoveredOffset,
            Parts = (uint)checkpoint.Parts.Count,
            Data = UnsafeByteOperations.UnsafeWrap(checkpoint.Parts[index]),
            TotalBytes = checkpoint.Parts.Sum(part => (long)part.Length),
        };
}
