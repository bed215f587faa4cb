using Google.Protobuf;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.StateMachine;
using TopicLimits = Ordo.StateMachine.TopicLimits;

namespace Ordo.Server.Grpc;

/// <summary><c>ordo.v1.Topics</c>, as proto/ordo/v1/topics.proto has it.</summary>
[BindServiceMethod(typeof(TopicsFace), nameof(BindService))]
internal sealed class TopicsFace(SequencesFace sequences, MemberRequests requests, CancellationToken stopping)
    : Topics.TopicsBase
{
    public static void BindService(ServiceBinderBase binder, Topics.TopicsBase? face) =>
        Topics.BindService(new SoundMessages(binder), face);

    /// <summary>What a publication is in the order. Its data is not copied before it stands there.</summary>
    public static PublishCommand CommandOf(NextItem item) =>
        CommandOf(
            item.Name,
            item.Message is { } message ? [ContentOf(message)] : ContentsOf(item.Publication),
            item.MustExist,
            item.Key
        );

    public override async Task<PublishReply> Publish(PublishRequest request, ServerCallContext context)
    {
        var command = CommandOf(request.Topic, ContentsOf(request.Publication), request.MustExist, request.Key);
        var result = await requests.SubmitAsync(command, request.Session, context);
        return new PublishReply
        {
            First = result.First,
            Last = result.Last,
            KeyExpiresMs = result.KeyExpiresMs,
            Repeated = result.KeyRepeated,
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
        await MemberRequests.PermitAsync(Right.Read, request.Topic, context);
        MemberRequests.Check(
            TopicRules.CheckName(request.Topic) ?? (request.Next == 0 ? null : TopicRules.CheckOffset(request.Next))
        );
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, stopping);
        var reader = new TopicReader(
            requests.Host,
            request.Topic,
            new TopicPlace(request.TopicId, request.Next),
            requests.TimeFor(context)
        )
        {
            WaitsForTopic = request.WaitForTopic,
        };
        try
        {
            await SendPagesAsync(reader, responseStream, context, end.Token);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            throw CallProblem.Stopping.AsException();
        }
    }

    public override async Task<Topic> Set(SetTopicRequest request, ServerCallContext context)
    {
        var limits = request.Limits is { } given
            ? new TopicLimits(given.MaxMessages, given.MaxBytes, given.MaxAgeMs, given.OnlyCovered)
            : default;
        var result = await requests.SubmitAsync(
            new SetTopicCommand(request.Name, limits, request.Change),
            request.Session,
            context
        );
        var topic = await FindAsync(request.Name, ReadLevel.Local, context);
        topic.Existed = result.Existed;
        return topic;
    }

    public override Task<Topic> Get(GetTopicRequest request, ServerCallContext context) =>
        FindAsync(request.Name, request.Level, context);

    public override async Task<ListTopicsReply> List(ListRequest request, ServerCallContext context)
    {
        var limit = MemberRequests.PageOf(request);
        return new ListTopicsReply
        {
            Topics =
            {
                (
                    await requests.ReadAsync(
                        "",
                        state => state.Topics.List(request.After, limit),
                        request.Level,
                        context
                    )
                ).Select(Shown),
            },
        };
    }

    public override async Task<RemoveReply> Remove(RemoveRequest request, ServerCallContext context)
    {
        await requests.SubmitAsync(new RemoveTopicCommand(request.Name), request.Session, context);
        return new RemoveReply();
    }

    public override async Task<MoveReaderReply> MoveReader(MoveReaderRequest request, ServerCallContext context)
    {
        await requests.SubmitAsync(
            new MoveReaderCommand(request.Topic, request.Reader, request.Next, request.Back, request.TopicId),
            request.Session,
            context
        );
        return new MoveReaderReply();
    }

    public override async Task<SkipReply> Skip(SkipRequest request, ServerCallContext context)
    {
        await requests.SubmitAsync(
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
        await MemberRequests.PermitAsync(Right.Take, request.Topic, context);
        MemberRequests.Check(
            request.Part > int.MaxValue ? $"part is {request.Part}; allowed: 0 to {int.MaxValue}." : null
        );
        Command command =
            request.WhatCase == SaveCheckpointRequest.WhatOneofCase.Offset
                ? new SealCheckpointCommand(
                    request.Topic,
                    request.Upload,
                    (int)request.Part,
                    request.Offset,
                    request.TopicId
                )
                : new CheckpointPartCommand(request.Topic, request.Upload, (int)request.Part, request.Data.Memory);
        await requests.SubmitAsync(command, request.Session, context);
        return new SaveCheckpointReply();
    }

    public override async Task<CheckpointPart> LoadCheckpoint(LoadCheckpointRequest request, ServerCallContext context)
    {
        var found = await requests.ReadAsync(
            request.Topic,
            state => (state.Topics.Find(request.Topic), state.Topics.FindCheckpoint(request.Topic, request.Offset)),
            ReadLevel.Linearizable,
            context,
            TopicRules.CheckName(request.Topic)
        );
        MemberRequests.ThrowIf(RequestMemory.Reserve(context.GetHttpContext(), TopicRules.MaxPartBytes));
        return found switch
        {
            (null, _) => throw CallProblem
                .NotFound("unknown-topic", $"There is no topic '{request.Topic}'.")
                .AsException(),
            (_, { } checkpoint) when request.Part < checkpoint.Parts.Count => new CheckpointPart
            {
                TopicId = checkpoint.Topic,
                Offset = checkpoint.Offset,
                Parts = (uint)checkpoint.Parts.Count,
                Data = UnsafeByteOperations.UnsafeWrap(checkpoint.Parts[(int)request.Part]),
            },
            _ => throw CallProblem
                .NotFound("no-message", $"The topic '{request.Topic}' has no such checkpoint.")
                .AsException(),
        };
    }

    private static PublishCommand CommandOf(string topic, MessageContent[] messages, bool mustExist, string key) =>
        new(topic, messages, !mustExist, key.Length == 0 ? null : key);

    private static MessageContent[] ContentsOf(Publication? publication) =>
        publication is null ? [] : [.. publication.Messages.Select(ContentOf)];

    private static MessageContent ContentOf(NewMessage message) => new(message.Data.Memory, message.Type);

    private static Message Shown(StoredMessage message) =>
        new()
        {
            Offset = message.Offset,
            TimeMs = message.TimeMs,
            Type = message.Type,
            Data = UnsafeByteOperations.UnsafeWrap(message.Data), // The state never writes there again.
            Skipped = message.Skipped,
        };

    private static Topic Shown(TopicView topic) =>
        new()
        {
            Name = topic.Name,
            Id = topic.Id,
            First = topic.First,
            Last = topic.Last,
            Bytes = topic.Bytes,
            Limits = new Protocol.V1.TopicLimits
            {
                MaxMessages = topic.Limits.MaxMessages,
                MaxBytes = topic.Limits.MaxBytes,
                MaxAgeMs = topic.Limits.MaxAgeMs,
                OnlyCovered = topic.Limits.OnlyCovered,
            },
            Checkpoint = topic.Checkpoint,
            Readers = { topic.Readers.ToDictionary() },
        };

    private static async Task SendPagesAsync(
        TopicReader reader,
        IServerStreamWriter<MessageFrame> responseStream,
        ServerCallContext context,
        CancellationToken end
    )
    {
        while (true)
        {
            var page = await NextAsync(reader, end);
            await MemberRequests.PermitAsync(Right.Read, reader.Topic, context); // It may have been taken since.
            var frame = new MessageFrame { TopicId = page.Topic };
            foreach (var message in page.Messages)
            {
                frame.Messages.Add(Shown(message));
            }

            using (await RequestMemory.ReserveAsync(context.GetHttpContext(), frame.CalculateSize(), end))
            {
                await responseStream.WriteAsync(frame, end);
            }
        }
    }

    private static async Task<TopicPage> NextAsync(TopicReader reader, CancellationToken end)
    {
        var outcome = await reader.NextAsync(end);
        MemberRequests.ThrowIf(outcome.Failure);
        return outcome.Value!.Kind == TopicPageKind.Messages
            ? outcome.Value
            : throw CallProblem.Of(outcome.Value, reader.Topic).AsException();
    }

    private async Task<Topic> FindAsync(string name, ReadLevel level, ServerCallContext context) =>
        await requests.ReadAsync(name, state => state.Topics.Find(name), level, context, TopicRules.CheckName(name))
            is { } found
            ? Shown(found)
            : throw CallProblem.NotFound("unknown-topic", $"There is no topic '{name}'.").AsException();
}
