using System.Runtime.CompilerServices;
using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Operations.RequestFields;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>
/// Saves and loads checkpoints. A checkpoint is an application's state after it has applied a topic's messages up to an
/// offset.
/// </summary>
internal static class CheckpointOperations
{
    public static readonly CommandOperation<SaveCheckpointRequest, Empty> Save = new()
    {
        Validate = request =>
            request switch
            {
                { HasData: false, HasOffset: false } =>
                    "The request has no step. Send the data of a part, or the offset.",
                { PartIndex: > int.MaxValue } => $"Invalid part {request.PartIndex}. Use 0 to {int.MaxValue}.",
                _ => TopicOperations.ValidateTopicId(request.HasTopicId, request.TopicId),
            },
        ToCommand = request =>
            request.HasOffset
                ? new SealCheckpointCommand(
                    request.Name,
                    request.UploadId,
                    ToInt32(request.PartIndex),
                    request.Offset,
                    request.TopicId
                )
                : new CheckpointPartCommand(
                    request.Name,
                    request.UploadId,
                    ToInt32(request.PartIndex),
                    request.Data.Memory
                ),
    };

    public static readonly ServerStreamOperation<GetCheckpointRequest, CheckpointPart> Get = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request => TopicRules.ValidateName(request.Name),
        Run = DownloadAsync,
    };

    /// <summary>Sends the parts of the newest checkpoint.</summary>
    private static async IAsyncEnumerable<OperationResult<CheckpointPart>> DownloadAsync(
        GetCheckpointRequest request,
        OperationCall call,
        [EnumeratorCancellation] CancellationToken cancellation
    )
    {
        var part = await call.ReadAsync(Permission.Read, request.Name, request.ReadLevel, state =>
            ReadFirstPart(request.Name, state)
        );
        var sentCount = 0;
        while (!part.IsError)
        {
            var current = part.Value;
            yield return current;
            sentCount++;
            if (sentCount == current.PartCount)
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
        state.Topics.ReadCheckpointPart(topic, previous.Offset, index) is { } part && part.TopicId == previous.TopicId
            ? ToDto(part)
            : new OperationError(
                NotFound,
                $"The checkpoint of topic '{topic}' was replaced or deleted during the download. Download it again."
            );

    private static OperationResult<CheckpointPart> ReadFirstPart(string topic, IStateView state)
    {
        if (state.Topics.ReadCheckpointPart(topic) is { } part)
        {
            return ToDto(part);
        }

        return state.Topics.Contains(topic)
            ? new OperationError(NotFound, $"The topic '{topic}' has no checkpoint.")
            : TopicErrors.TopicNotFound(topic);
    }

    private static CheckpointPart ToDto(StoredCheckpointPart part) =>
        new()
        {
            TopicId = part.TopicId,
            Offset = part.LastCoveredOffset,
            PartCount = (uint)part.PartCount,
            Data = UnsafeByteOperations.UnsafeWrap(part.Data),
            TotalBytes = part.TotalBytes,
        };
}
