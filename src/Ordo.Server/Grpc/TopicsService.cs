using Google.Protobuf;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.StateMachine;
using TopicRetention = Ordo.StateMachine.TopicRetention;

namespace Ordo.Server.Grpc;

/// <summary><c>ordo.v1.Topics</c>, as proto/ordo/v1/topics.proto has it.</summary>
[BindServiceMethod(typeof(TopicsService), nameof(BindService))]
internal sealed class TopicsService(SequencesService sequences, GrpcFrontEnd frontEnd, CancellationToken stopping)
    : Topics.TopicsBase
{
    public static void BindService(ServiceBinderBase binder, Topics.TopicsBase? service) =>
        Topics.BindService(new ParseErrorMappingServiceBinder(binder), service);

    /// <summary>What a publication is in the order. Its data is not copied before it stands there.</summary>
    public static PublishCommand ToCommand(NextItem item) =>
        ToCommand(
            item.Name,
            item.Message is { } message ? [ToMessageContent(message)] : ToMessageContents(item.Publication),
            item.MustExist,
            item.Key
        );

    public override async Task<PublishReply> Publish(PublishRequest request, ServerCallContext context)
    {
        var command = ToCommand(request.Topic, ToMessageContents(request.Publication), request.MustExist, request.Key);
        var result = await frontEnd.AuthorizeAndSubmitAsync(command, request.Session, context);
        return new PublishReply
        {
            First = result.FirstIdOrOffset,
            Last = result.LastIdOrOffset,
            KeyExpiresMs = result.IdempotencyKeyExpiresAtMs,
            Replayed = result.IsReplayedByIdempotencyKey,
        };
    }

    public override Task PublishStream(
        IAsyncStreamReader<NextFrame> requestStream,
        IServerStreamWriter<NextReplyFrame> responseStream,
        ServerCallContext context
    ) => sequences.NextStream(requestStream, responseStream, context);

    public override async Task Subscribe(
        SubscribeRequest request,
        IServerStreamWriter<MessageFrame> responseStream,
        ServerCallContext context
    )
    {
        await GrpcFrontEnd.RequirePermissionAsync(Permission.Read, request.Topic, context);
        GrpcFrontEnd.ThrowIfInvalid(
            TopicRules.ValidateName(request.Topic)
                ?? (request.Next == 0 ? null : TopicRules.ValidateOffset(request.Next))
        );
        using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        var reader = new TopicReader(
            frontEnd.MemberHost,
            request.Topic,
            new TopicCursor(request.TopicId, request.Next),
            frontEnd.GetTimeout(context)
        )
        {
            WaitsForTopicCreation = request.WaitForTopic,
        };
        try
        {
            await SendPagesAsync(reader, responseStream, context, linkedSource.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw GrpcError.MemberStoppingError.ToException();
        }
    }

    public override async Task<Topic> Set(SetTopicRequest request, ServerCallContext context)
    {
        var retention = request.Retention is { } requested
            ? new TopicRetention(
                requested.MaxMessages,
                requested.MaxBytes,
                requested.MaxAgeMs,
                requested.RequireCheckpoint
            )
            : default;
        var result = await frontEnd.AuthorizeAndSubmitAsync(
            new SetTopicCommand(request.Name, retention, request.Change),
            request.Session,
            context
        );
        var topic = await GetTopicAsync(request.Name, ReadLevel.Local, context);
        topic.Existed = result.AlreadyExisted;
        return topic;
    }

    public override Task<Topic> Get(GetTopicRequest request, ServerCallContext context) =>
        GetTopicAsync(request.Name, request.Level, context);

    public override async Task<ListTopicsReply> List(ListRequest request, ServerCallContext context)
    {
        var limit = GrpcFrontEnd.ValidateAndGetPageSize(request);
        return new ListTopicsReply
        {
            Topics =
            {
                (
                    await frontEnd.AuthorizeAndReadStateAsync(
                        "",
                        state => state.Topics.List(request.After, limit),
                        request.Level,
                        context
                    )
                ).Select(ToDto),
            },
        };
    }

    public override async Task<RemoveReply> Remove(RemoveRequest request, ServerCallContext context)
    {
        await frontEnd.AuthorizeAndSubmitAsync(new RemoveTopicCommand(request.Name), request.Session, context);
        return new RemoveReply();
    }

    public override async Task<SetConsumerOffsetReply> SetConsumerOffset(
        SetConsumerOffsetRequest request,
        ServerCallContext context
    )
    {
        await frontEnd.AuthorizeAndSubmitAsync(
            new SetConsumerOffsetCommand(
                request.Topic,
                request.Consumer,
                request.Next,
                request.AllowRewind,
                request.TopicId
            ),
            request.Session,
            context
        );
        return new SetConsumerOffsetReply();
    }

    public override async Task<SkipReply> Skip(SkipRequest request, ServerCallContext context)
    {
        await frontEnd.AuthorizeAndSubmitAsync(
            new SkipMessageCommand(request.Topic, request.Offset, request.TopicId),
            request.Session,
            context
        );
        return new SkipReply();
    }

    public override async Task<SaveCheckpointReply> SaveCheckpoint(
        SaveCheckpointRequest request,
        ServerCallContext context
    )
    {
        await GrpcFrontEnd.RequirePermissionAsync(Permission.Write, request.Topic, context);
        GrpcFrontEnd.ThrowIfInvalid(
            request.Part > int.MaxValue ? $"part is {request.Part}; allowed: 0 to {int.MaxValue}." : null
        );
        Command command =
            request.PayloadCase == SaveCheckpointRequest.PayloadOneofCase.Offset
                ? new SealCheckpointCommand(
                    request.Topic,
                    request.Upload,
                    (int)request.Part,
                    request.Offset,
                    request.TopicId
                )
                : new CheckpointPartCommand(request.Topic, request.Upload, (int)request.Part, request.Data.Memory);
        await frontEnd.AuthorizeAndSubmitAsync(command, request.Session, context);
        return new SaveCheckpointReply();
    }

    public override async Task<CheckpointPart> LoadCheckpoint(LoadCheckpointRequest request, ServerCallContext context)
    {
        var found = await frontEnd.AuthorizeAndReadStateAsync(
            request.Topic,
            state => (state.Topics.Find(request.Topic), state.Topics.FindCheckpoint(request.Topic, request.Offset)),
            ReadLevel.Linearizable,
            context,
            TopicRules.ValidateName(request.Topic)
        );
        GrpcFrontEnd.ThrowIfProblem(
            RequestMemoryLimiter.ReserveUntilRequestEnds(context.GetHttpContext(), TopicRules.MaxCheckpointPartBytes)
        );
        return found switch
        {
            (null, _) => throw GrpcError
                .NotFound("topic-not-found", $"There is no topic '{request.Topic}'.")
                .ToException(),
            (_, { } checkpoint) when request.Part < checkpoint.Parts.Count => new CheckpointPart
            {
                TopicId = checkpoint.TopicId,
                Offset = checkpoint.LastCoveredOffset,
                Parts = (uint)checkpoint.Parts.Count,
                Data = UnsafeByteOperations.UnsafeWrap(checkpoint.Parts[(int)request.Part]),
            },
            _ => throw GrpcError
                .NotFound("message-not-found", $"The topic '{request.Topic}' has no such checkpoint.")
                .ToException(),
        };
    }

    private static PublishCommand ToCommand(string topic, MessageContent[] messages, bool mustExist, string key) =>
        new(topic, messages, !mustExist, key.Length == 0 ? null : key);

    private static MessageContent[] ToMessageContents(Publication? publication) =>
        publication is null ? [] : [.. publication.Messages.Select(ToMessageContent)];

    private static MessageContent ToMessageContent(NewMessage message) => new(message.Data.Memory, message.Type);

    private static Message ToDto(StoredMessage message) =>
        new()
        {
            Offset = message.Offset,
            TimeMs = message.PublishedAtMs,
            Type = message.ContentType,
            Data = UnsafeByteOperations.UnsafeWrap(message.Data), // The state never writes there again.
            Skipped = message.IsSkippedByReplicas,
        };

    private static Topic ToDto(TopicDescription topic) =>
        new()
        {
            Name = topic.Name,
            Id = topic.Id,
            First = topic.FirstRetainedOffset,
            Last = topic.LastOffset,
            Bytes = topic.SizeBytes,
            Retention = new Protocol.V1.TopicRetention
            {
                MaxMessages = topic.Retention.MaxMessages,
                MaxBytes = topic.Retention.MaxBytes,
                MaxAgeMs = topic.Retention.MaxAgeMs,
                RequireCheckpoint = topic.Retention.RequireCheckpoint,
            },
            Checkpoint = topic.CheckpointOffset,
            Consumers = { topic.NextOffsetByConsumer.ToDictionary() },
        };

    private static async Task SendPagesAsync(
        TopicReader reader,
        IServerStreamWriter<MessageFrame> responseStream,
        ServerCallContext context,
        CancellationToken cancellation
    )
    {
        while (true)
        {
            var page = await ReadPageAsync(reader, cancellation);
            await GrpcFrontEnd.RequirePermissionAsync(Permission.Read, reader.TopicName, context); // It may have been taken since.
            var frame = new MessageFrame { TopicId = page.TopicId };
            foreach (var message in page.Messages)
            {
                frame.Messages.Add(ToDto(message));
            }

            using (
                await RequestMemoryLimiter.WaitAndReserveAsync(
                    context.GetHttpContext(),
                    frame.CalculateSize(),
                    cancellation
                )
            )
            {
                await responseStream.WriteAsync(frame, cancellation);
            }
        }
    }

    private static async Task<TopicPage> ReadPageAsync(TopicReader reader, CancellationToken cancellation)
    {
        var outcome = await reader.WaitForNextPageAsync(cancellation);
        GrpcFrontEnd.ThrowIfFailed(outcome.Failure);
        return outcome.Value!.Kind == TopicPageKind.Messages
            ? outcome.Value
            : throw GrpcError.From(outcome.Value, reader.TopicName).ToException();
    }

    private async Task<Topic> GetTopicAsync(string name, ReadLevel level, ServerCallContext context) =>
        await frontEnd.AuthorizeAndReadStateAsync(
            name,
            state => state.Topics.Find(name),
            level,
            context,
            TopicRules.ValidateName(name)
        )
            is { } found
            ? ToDto(found)
            : throw GrpcError.NotFound("topic-not-found", $"There is no topic '{name}'.").ToException();
}
