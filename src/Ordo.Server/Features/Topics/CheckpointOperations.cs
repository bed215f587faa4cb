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

    /// <summary>Sends the parts of the newest checkpoint.</summary>
    /// <remarks>
    /// Each part is looked up again. If a download kept a reference to the checkpoint, clients that stop reading could
    /// keep any number of replaced checkpoints in memory.
    /// </remarks>
    private static async IAsyncEnumerable<OperationResult<CheckpointPart>> DownloadAsync(
        GetTopicRequest request,
        OperationCall call,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var part = await call.ReadAsync(Permission.Read, request.Name, request.Level, state =>
            ReadPart(new LoadCheckpointRequest { Topic = request.Name }, state)
        );
        var sentCount = 0;
        while (!part.IsError)
        {
            var current = part.Value;
            yield return current;
            sentCount++;
            if (sentCount == current.Parts)
            {
                yield break;
            }

            cancellation.ThrowIfCancellationRequested();
            part = await call.ReadAgainAsync(state => ReadLaterPart(request.Name, current, sentCount, state));
        }

        yield return part.Error;
    }

    private static OperationResult<CheckpointPart> ReadLaterPart(
        string topic,
        CheckpointPart previous,
        int index,
        IStateView state
    ) =>
        state.Topics.FindCheckpoint(topic, previous.Offset) is { } checkpoint && checkpoint.TopicId == previous.TopicId
            ? ToPart(checkpoint, index)
            : new OperationError(
                CheckpointNotFound,
                $"The checkpoint of topic '{topic}' was replaced or removed during the download. Download it again."
            );

    /// <param name="offset">The offset of the checkpoint, or 0 for the newest one.</param>
    private static OperationResult<TopicCheckpoint> Find(string topic, long offset, IStateView state)
    {
        if (state.Topics.FindCheckpoint(topic, offset) is { } checkpoint)
        {
            return checkpoint;
        }

        var location = offset == 0 ? "" : $" at offset {offset}";
        return !state.Topics.Contains(topic)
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
            TotalBytes = checkpoint.Parts.TotalBytes,
        };
}
