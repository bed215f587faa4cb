using Ordo.Protocol.V1;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;

namespace Ordo.Server.Operations;

/// <summary>Manages consumers, and delivers their messages.</summary>
internal static class ConsumerOperations
{
    public static readonly CommandOperation<CreateConsumerRequest, Consumer> Create = new(
        Consumers.Descriptor,
        nameof(Create)
    )
    {
        ToCommand = request => new CreateConsumerCommand(
            request.Topic,
            request.Consumer,
            MessageRead.ToStart(request.Start)
        ),
        Session = request => request.Session,
        ToReply = (request, result) =>
            new Consumer
            {
                Topic = request.Topic,
                Name = request.Consumer,
                Existed = result.GetPayload<CreatedConsumer>().AlreadyExisted,
            },
        CompleteReply = (request, reply, state, call) =>
            Find(request.Topic, request.Consumer, state, call, reply.Existed),
        Errors = [TopicNotFound, MessageNotFound, TopicQuotaExceeded],
    };

    public static readonly ActionOperation<GetConsumerRequest, Consumer> Get = new(
        Consumers.Descriptor,
        nameof(Get),
        Permission.Read
    )
    {
        Target = request => request.Topic,
        Validate = request => ValidateNames(request.Topic, request.Consumer),
        Run = (request, call) =>
            ReadAsync(request.Topic, call, state => Find(request.Topic, request.Consumer, state, call)),
        Errors = [TopicNotFound, ConsumerNotFound],
    };

    public static readonly ActionOperation<ListConsumersRequest, ListConsumersReply> List = new(
        Consumers.Descriptor,
        nameof(List),
        Permission.Read
    )
    {
        Target = request => request.Topic,
        Validate = request => TopicRules.ValidateName(request.Topic),
        Run = (request, call) => ReadAsync(request.Topic, call, state => ListPage(request, state, call)),
        Errors = [TopicNotFound],
    };

    public static readonly CommandOperation<UpdateConsumerRequest, Consumer> Update = new(
        Consumers.Descriptor,
        nameof(Update)
    )
    {
        Validate = request =>
            request.Start is not ({ Oldest: true } or { Offset: not 0 } or { HasLast: true } or { HasSinceMs: true })
                ? "The new position is missing. Send an offset, a number of last messages, or a time."
                : null,
        ToCommand = request => new MoveConsumerCommand(
            request.Topic,
            request.Consumer,
            MessageRead.ToStart(request.Start)
        ),
        Session = request => request.Session,
        ToReply = (request, _) => new Consumer { Topic = request.Topic, Name = request.Consumer },
        CompleteReply = (request, _, state, call) => Find(request.Topic, request.Consumer, state, call),
        Errors = [TopicNotFound, ConsumerNotFound, MessageNotFound],
    };

    public static readonly CommandOperation<DeleteConsumerRequest, DeleteConsumerReply> Delete = new(
        Consumers.Descriptor,
        nameof(Delete)
    )
    {
        ToCommand = request => new DeleteConsumerCommand(request.Topic, request.Consumer),
        Session = request => request.Session,
        Errors = [TopicNotFound, ConsumerNotFound],
    };

    public static readonly ActionOperation<FetchRequest, FetchReply> Fetch = new(
        Consumers.Descriptor,
        nameof(Fetch),
        Permission.Read
    )
    {
        Target = request => request.Topic,
        Validate = request =>
            ValidateNames(request.Topic, request.Consumer)
            ?? MessageOperations.ValidateWait(request.WaitMs)
            ?? ParseAfter(request)?.Validate(),
        Run = FetchAsync,
        Errors = [TopicNotFound, ConsumerNotFound, OffsetOutOfRange],
    };

    public static readonly CommandOperation<AcknowledgeRequest, AcknowledgeReply> Acknowledge = new(
        Consumers.Descriptor,
        nameof(Acknowledge)
    )
    {
        ToCommand = request => new AcknowledgeCommand(
            request.Topic,
            request.Consumer,
            AckId.ParseOrDefault(request.AckId)
        ),
        Session = _ => null,
        Errors = [TopicNotFound, ConsumerNotFound, ConsumerMoved, MessageNotFound],
    };

    public static readonly CommandOperation<RecordAttemptsRequest, RecordAttemptsReply> RecordAttempts = new(
        Consumers.Descriptor,
        nameof(RecordAttempts)
    )
    {
        ToCommand = request => new RecordAttemptsCommand(
            request.Topic,
            request.Consumer,
            AckId.ParseOrDefault(request.AckId),
            DeliveryAttempts.WithTruncatedError(request.Attempts, request.Error)
        ),
        Session = request => request.Session,
        Errors = [TopicNotFound, ConsumerNotFound, ConsumerMoved, MessageNotFound],
    };

    public static readonly CommandOperation<DeadLetterRequest, DeadLetterReply> DeadLetter = new(
        Consumers.Descriptor,
        nameof(DeadLetter)
    )
    {
        ToCommand = request => new DeadLetterCommand(
            request.Topic,
            request.Consumer,
            AckId.ParseOrDefault(request.AckId),
            DeliveryAttempts.WithTruncatedError(request.Attempts, request.Error),
            request.DeadLetterTopic
        ),
        Session = _ => null,
        Errors = [TopicNotFound, ConsumerNotFound, ConsumerMoved, MessageNotFound, TopicQuotaExceeded],
    };

    public static readonly CommandOperation<ReplayRequest, Consumer> Replay = new(Consumers.Descriptor, nameof(Replay))
    {
        ToCommand = request => new ReplayDeadLettersCommand(
            request.Topic,
            request.Consumer,
            request.HasFromOffset ? request.FromOffset : null
        ),
        Session = request => request.Session,
        ToReply = (request, _) => new Consumer { Topic = request.Topic, Name = request.Consumer },
        CompleteReply = (request, _, state, call) => Find(request.Topic, request.Consumer, state, call),
        Errors = [TopicNotFound, ConsumerNotFound, MessageNotFound, Rejected],
    };

    private static string? ValidateNames(string topic, string consumer) =>
        TopicRules.ValidateName(topic) ?? TopicRules.ValidateConsumerName(consumer);

    private static AckId? ParseAfter(FetchRequest request) =>
        request.After.Length == 0 ? null : AckId.ParseOrDefault(request.After);

    private static async Task<OperationResult<FetchReply>> FetchAsync(FetchRequest request, OperationCall call)
    {
        // Without this permission, a client would process messages that it cannot acknowledge.
        var (permission, name) = ConsumerAccess.GetRequiredPermission(request.Topic, request.Consumer);
        if (await call.Caller.CheckPermissionCatchingUpIfDeniedAsync(permission, name) is { } denial)
        {
            return denial;
        }

        var limit = MessageRead.ToLimit(request.Limit);
        var after = ParseAfter(request);
        var fetched = await call.ReadUntilAsync<ConsumerPage>(
            request.Topic,
            waitKey: request.Topic,
            request.WaitMs,
            state =>
                state.Consumers.Fetch(request.Topic, request.Consumer, after, limit) is { } page
                    ? page
                    : NotFound(request.Topic, request.Consumer, state),
            isFinal: page => page.Page is not null
        );
        return fetched.IsError ? fetched.Error : ToReply(fetched.Value, limit, call);
    }

    private static OperationResult<FetchReply> ToReply(ConsumerPage fetched, int limit, OperationCall call)
    {
        if (fetched.Page is { Kind: TopicPageKind.OffsetOutOfRange } page)
        {
            return Blocked(fetched.Consumer, page);
        }

        var (deliveries, ackId) = fetched.SelectDeliveries(limit);
        return new FetchReply
        {
            Deliveries = { deliveries.Select(ToDelivery) },
            AckId = ackId?.ToString() ?? "",
            Consumer = ToConsumer(fetched.Consumer, call),
        };
    }

    private static OperationError Blocked(ConsumerDescription consumer, TopicPage page)
    {
        var error = CommandErrors.OffsetOutOfRange(page, consumer.TopicName);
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
                + $"'ordo consumer update {consumer.TopicName} {consumer.Name} --from oldest'.",
        };
    }

    private static Task<OperationResult<T>> ReadAsync<T>(
        string topic,
        OperationCall call,
        Func<IStateView, OperationResult<T>> read
    ) => call.ReadAsync(Permission.Read, topic, ReadLevel.Linearizable, read).AsTask();

    private static OperationResult<ListConsumersReply> ListPage(
        ListConsumersRequest request,
        IStateView state,
        OperationCall call
    )
    {
        if (!state.Topics.Contains(request.Topic))
        {
            return CommandErrors.TopicNotFound(request.Topic);
        }

        var page = state.Consumers.EnumerateAfter(request.Topic, request.After).Take(RequestFields.MaxPageSize);
        return new ListConsumersReply { Consumers = { page.Select(consumer => ToConsumer(consumer, call)) } };
    }

    private static OperationResult<Consumer> Find(
        string topic,
        string name,
        IStateView state,
        OperationCall call,
        bool existed = false
    ) =>
        state.Consumers.Find(topic, name) is { } consumer
            ? ToConsumer(consumer, call, existed)
            : NotFound(topic, name, state);

    private static OperationError NotFound(string topic, string name, IStateView state) =>
        state.Topics.Contains(topic) ? CommandErrors.ConsumerNotFound(topic, name) : CommandErrors.TopicNotFound(topic);

    private static Protocol.V1.Delivery ToDelivery(StateMachine.Delivery delivery) =>
        new()
        {
            Message = MessageOperations.ToMessage(delivery.Message),
            TopicId = delivery.TopicId,
            AckId = delivery.AckId.ToString(),
        };

    private static Consumer ToConsumer(ConsumerDescription consumer, OperationCall call, bool existed = false) =>
        new()
        {
            Topic = consumer.TopicName,
            Name = consumer.Name,
            NextOffset = consumer.NextOffset,
            Lag = consumer.Lag,
            LagAgeMs = consumer.GetLagAgeMs(call.Clock.GetUtcNow().ToUnixTimeMilliseconds()),
            TrimmedCount = consumer.TrimmedCount,
            Attempts = consumer.Attempts.Count,
            Error = consumer.Attempts.Error,
            DeadLetterTopic = consumer.DeadLetterTopic ?? "",
            DeadLetterCount = consumer.DeadLetterCount,
            Replaying = consumer.IsReplaying,
            Existed = existed,
        };
}
