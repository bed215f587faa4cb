using Ordo.Primitives;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using Empty = Google.Protobuf.WellKnownTypes.Empty;

namespace Ordo.Server.Features;

/// <summary>Manages consumers, and delivers their messages.</summary>
internal static class ConsumerOperations
{
    public static readonly CommandOperation<CreateConsumerRequest, Consumer> Create = new()
    {
        Validate = request => MessageRead.ValidateStart(request.Start),
        ToCommand = request => new CreateConsumerCommand(
            request.Topic,
            request.Name,
            MessageRead.ToStart(request.Start)
        ),
        ToReply = (request, result) =>
            new Consumer
            {
                Topic = request.Topic,
                Name = request.Name,
                AlreadyExisted = result.GetPayload<CreatedConsumer>().AlreadyExisted,
            },
        CompleteReply = (request, reply, state, call) =>
            state.Consumers.Find(request.Topic, request.Name) is { } consumer
                ? new Consumer(ToConsumer(consumer, call)) { AlreadyExisted = reply.AlreadyExisted }
                : reply,
    };

    public static readonly ReadOperation<GetConsumerRequest, Consumer> Get = new(Permission.Read)
    {
        Target = request => request.Topic,
        Validate = request => ValidateNames(request.Topic, request.Name),
        Read = (request, state, call) => Find(request.Topic, request.Name, state, call),
    };

    public static readonly ReadOperation<ListConsumersRequest, ListConsumersResponse> List = new(Permission.Read)
    {
        Target = request => request.Topic,
        Validate = request =>
            TopicRules.ValidateName(request.Topic) ?? Page.ValidateLimit(request.HasLimit, request.Limit),
        Read = ListPage,
    };

    public static readonly CommandOperation<UpdateConsumerRequest, Consumer> Update = new()
    {
        Validate = request =>
            request.Start is not ({ Oldest: true } or { HasOffset: true } or { HasLast: true } or { Since: not null })
                ? "The new position is missing. Send one of offset, last, since and oldest."
                : MessageRead.ValidateStart(request.Start),
        ToCommand = request => new MoveConsumerCommand(request.Topic, request.Name, MessageRead.ToStart(request.Start)),
        ToReply = (request, _) => new Consumer { Topic = request.Topic, Name = request.Name },
        CompleteReply = (request, _, state, call) => Find(request.Topic, request.Name, state, call),
        LogsFailure = true,
    };

    public static readonly CommandOperation<DeleteConsumerRequest, Empty> Delete = new()
    {
        ToCommand = request => new DeleteConsumerCommand(request.Topic, request.Name),
        LogsFailure = true,
    };

    public static readonly ActionOperation<FetchMessagesRequest, FetchMessagesResponse> Fetch = new(Permission.Read)
    {
        Target = request => request.Topic,
        Validate = request =>
            ValidateNames(request.Topic, request.Name)
            ?? Page.ValidateLimit(request.HasLimit, request.Limit)
            ?? RequestFields.ValidateWait(request.Wait, MessageOperations.MaxWait)
            ?? ParseAfter(request)?.Validate(),
        Run = FetchAsync,
    };

    public static readonly CommandOperation<AcknowledgeRequest, Empty> Acknowledge = new()
    {
        ToCommand = request => new AcknowledgeCommand(request.Topic, request.Name, AckId.ParseOrDefault(request.AckId)),
    };

    public static readonly CommandOperation<RecordAttemptsRequest, Empty> RecordAttempts = new()
    {
        ToCommand = request => new RecordAttemptsCommand(
            request.Topic,
            request.Name,
            AckId.ParseOrDefault(request.AckId),
            DeliveryAttempts.WithTruncatedError(request.Attempts, request.ErrorMessage)
        ),
    };

    public static readonly CommandOperation<DeadLetterRequest, Empty> DeadLetter = new()
    {
        ToCommand = request => new DeadLetterCommand(
            request.Topic,
            request.Name,
            AckId.ParseOrDefault(request.AckId),
            DeliveryAttempts.WithTruncatedError(request.Attempts, request.ErrorMessage),
            request.DeadLetterTopic
        ),
    };

    public static readonly CommandOperation<ReplayRequest, Consumer> Replay = new()
    {
        ToCommand = request => new ReplayDeadLettersCommand(
            request.Topic,
            request.Name,
            request.HasFromOffset ? request.FromOffset : null
        ),
        ToReply = (request, _) => new Consumer { Topic = request.Topic, Name = request.Name },
        CompleteReply = (request, _, state, call) => Find(request.Topic, request.Name, state, call),
        LogsFailure = true,
    };

    /// <summary>An application's error can quote any data, so only those who may operate the consumer see it.</summary>
    public static bool MaySeeErrors(Caller caller, string topic, string consumer)
    {
        var (permission, name) = ConsumerAccess.GetRequiredPermission(topic, consumer);
        return (caller.CheckPermission(Permission.Read, topic) ?? caller.CheckPermission(permission, name)) is null;
    }

    private static string? ValidateNames(string topic, string consumer) =>
        TopicRules.ValidateName(topic) ?? TopicRules.ValidateConsumerName(consumer);

    private static AckId? ParseAfter(FetchMessagesRequest request) =>
        request.After.Length == 0 ? null : AckId.ParseOrDefault(request.After);

    private static async Task<OperationResult<FetchMessagesResponse>> FetchAsync(
        FetchMessagesRequest request,
        OperationCall call
    )
    {
        // Without this permission, a client would process messages that it cannot acknowledge.
        var (permission, name) = ConsumerAccess.GetRequiredPermission(request.Topic, request.Name);
        if (await call.Caller.CheckPermissionCatchingUpIfDeniedAsync(permission, name) is { } denial)
        {
            return denial;
        }

        var limit = Page.GetSize(request.Limit);
        var after = ParseAfter(request);
        var fetched = await call.ReadUntilAsync<ConsumerPage>(
            request.Topic,
            waitKey: request.Topic,
            request.Wait?.ToMs() ?? 0,
            state =>
                state.Consumers.Fetch(request.Topic, request.Name, after, limit) is { } page
                    ? page
                    : NotFound(request.Topic, request.Name, state),
            isFinal: page => page.Page is not null
        );
        return fetched.IsError ? fetched.Error : ToReply(fetched.Value, limit, call);
    }

    private static OperationResult<FetchMessagesResponse> ToReply(ConsumerPage fetched, int limit, OperationCall call)
    {
        if (fetched.Page is { Kind: TopicPageKind.OffsetOutOfRange } page)
        {
            return Blocked(fetched.Consumer, page);
        }

        var (deliveries, ackId) = fetched.SelectDeliveries(limit);
        return new FetchMessagesResponse
        {
            Messages = { deliveries.Select(delivery => ToMessage(delivery, call.Caller)) },
            AckId = ackId?.ToString() ?? "",
            Consumer = ToConsumer(fetched.Consumer, call),
        }.WithoutEmptyFields();
    }

    private static OperationError Blocked(ConsumerDescription consumer, TopicPage page)
    {
        var error = TopicErrors.OffsetOutOfRange(page, consumer.TopicName);
        if (page.CursorError != CursorError.Trimmed)
        {
            return error;
        }

        var lastTrimmed = consumer.NextOffset + consumer.TrimmedCount - 1;
        return error with
        {
            Message =
                $"The messages at offsets {consumer.NextOffset} to {lastTrimmed} were trimmed before the consumer "
                + "acknowledged them. To continue without them, run "
                + $"{ShellCommand.Mention($"ordo consumer update {consumer.TopicName} {consumer.Name} --oldest")}.",
        };
    }

    private static OperationResult<ListConsumersResponse> ListPage(
        ListConsumersRequest request,
        IStateView state,
        OperationCall call
    )
    {
        if (!state.Topics.Contains(request.Topic))
        {
            return TopicErrors.TopicNotFound(request.Topic);
        }

        // Each lagging consumer may read the disk, and the event loop waits for that.
        const int MinPageSize = 3;
        const int MaxPageMs = 10;
        var startedAt = call.Clock.GetTimestamp();
        var page = Page.Take(
            state.Consumers.EnumerateAfter(request.Topic, request.After),
            request.Limit,
            row => row.Name,
            endsEarly: count =>
                count >= MinPageSize && call.Clock.GetElapsedTime(startedAt).TotalMilliseconds >= MaxPageMs
        );
        return new ListConsumersResponse
        {
            Consumers = { page.Items.Select(consumer => ToConsumer(consumer, call)) },
            NextAfter = page.NextAfter,
        }.WithoutEmptyFields();
    }

    private static OperationResult<Consumer> Find(string topic, string name, IStateView state, OperationCall call) =>
        state.Consumers.Find(topic, name) is { } consumer ? ToConsumer(consumer, call) : NotFound(topic, name, state);

    private static OperationError NotFound(string topic, string name, IStateView state) =>
        state.Topics.Contains(topic) ? ConsumerErrors.ConsumerNotFound(topic, name) : TopicErrors.TopicNotFound(topic);

    private static Message ToMessage(Delivery delivery, Caller caller)
    {
        var message = MessageOperations.ToMessage(delivery.Message, delivery.TopicId, caller);
        message.AckId = delivery.AckId.ToString();
        return message;
    }

    /// <summary>A caller who may not see an error still learns that there is one.</summary>
    private static string DescribeError(ConsumerDescription consumer, Caller caller) =>
        consumer.Attempts.Error.Length == 0 || MaySeeErrors(caller, consumer.TopicName, consumer.Name)
            ? consumer.Attempts.Error
            : "The text of this error needs the write permission on the consumer.";

    private static Consumer ToConsumer(ConsumerDescription consumer, OperationCall call) =>
        new Consumer
        {
            Topic = consumer.TopicName,
            Name = consumer.Name,
            NextOffset = consumer.NextOffset,
            Lag = consumer.Lag,
            LagAge = ProtobufTime.ToDuration(consumer.GetLagAgeMs(call.Clock.GetUtcNow().ToUnixTimeMilliseconds())),
            TrimmedCount = consumer.TrimmedCount,
            Attempts = consumer.Attempts.Count,
            ErrorMessage = DescribeError(consumer, call.Caller),
            DeadLetterTopic = consumer.DeadLetterTopic ?? "",
            DeadLetterCount = consumer.DeadLetterCount,
            Replaying = consumer.IsReplaying,
        }.WithoutEmptyFields();
}
