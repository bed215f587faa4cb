using Ordo.Protocol.V1;
using Ordo.StateMachine;
using static Ordo.Client.OrdoErrorCode;
using static Ordo.Server.Operations.RequestFields;
using TopicRetention = Ordo.StateMachine.TopicRetention;

namespace Ordo.Server.Operations;

/// <summary>Manages topics.</summary>
internal static class TopicOperations
{
    public static readonly CommandOperation<SetTopicRequest, Topic> Set = new(Topics.Descriptor, nameof(Set))
    {
        ToCommand = request => new SetTopicCommand(request.Name, ToRetention(request.Retention), request.Change),
        Session = request => request.Session,
        ToReply = (request, result) =>
            ToRemovedTopic(request.Name, result.GetPayload<ConfiguredTopic>().AlreadyExisted),
        CompleteReply = (request, reply, state, _) => Find(request.Name, state, reply.Existed),
        Errors = [TopicNotFound, ConfigurationMismatch, TopicQuotaExceeded],
    };

    public static readonly CommandOperation<UpdateRetentionRequest, Topic> UpdateRetention = new(
        Topics.Descriptor,
        nameof(UpdateRetention)
    )
    {
        ToCommand = request => new UpdateRetentionCommand(
            request.Name,
            request.HasMaxMessages ? request.MaxMessages : null,
            request.HasMaxBytes ? request.MaxBytes : null,
            request.HasMaxAgeMs ? request.MaxAgeMs : null,
            request.HasRequireCheckpoint ? request.RequireCheckpoint : null
        ),
        Session = request => request.Session,
        ToReply = (request, _) => ToRemovedTopic(request.Name),
        CompleteReply = (request, _, state, _) => Find(request.Name, state),
        Errors = [TopicNotFound],
    };

    public static readonly CommandOperation<TrimRequest, Topic> Trim = new(Topics.Descriptor, nameof(Trim))
    {
        ToCommand = request => new TrimTopicCommand(request.Topic, request.Before, request.TopicId),
        Session = request => request.Session,
        ToReply = (request, _) => ToRemovedTopic(request.Topic),
        CompleteReply = (request, _, state, _) => Find(request.Topic, state),
        Errors = [TopicNotFound, MessageNotFound],
    };

    public static readonly CommandOperation<RemoveRequest, RemoveReply> Remove = new(Topics.Descriptor, nameof(Remove))
    {
        ToCommand = request => new RemoveTopicCommand(request.Name),
        Session = request => request.Session,
        Errors = [TopicNotFound],
    };

    public static readonly ReadOperation<GetTopicRequest, Topic> Get = new(
        Topics.Descriptor,
        nameof(Get),
        Permission.Read
    )
    {
        Target = request => request.Name,
        Level = request => request.Level,
        Validate = request => TopicRules.ValidateName(request.Name),
        Read = (request, state) => Find(request.Name, state),
        Errors = [TopicNotFound],
    };

    public static readonly UnaryOperation<ListRequest, ListTopicsReply> List = new ListOperation<
        TopicDescription,
        ListTopicsReply
    >(Topics.Descriptor, nameof(List))
    {
        Level = request => request.Level,
        Validate = request => ValidateList(request, "topic"),
        EnumerateAfter = (state, after) => state.Topics.EnumerateAfter(after),
        GetName = item => item.Name,
        ToReply = (page, _, _) => new ListTopicsReply { Topics = { page.Select(topic => ToTopic(topic)) } },
    };

    /// <summary>
    /// Creates a fallback reply that describes an empty topic. It is sent if a command succeeded, but the topic was
    /// removed before its details could be read.
    /// </summary>
    private static Topic ToRemovedTopic(string name, bool existed = false) =>
        new()
        {
            Name = name,
            First = 1,
            Retention = new Protocol.V1.TopicRetention(),
            Existed = existed,
        };

    private static OperationResult<Topic> Find(string name, IStateView state, bool existed = false) =>
        state.Topics.Find(name) is { } topic ? ToTopic(topic, existed) : CommandErrors.TopicNotFound(name);

    private static TopicRetention ToRetention(Protocol.V1.TopicRetention? retention) =>
        retention is null
            ? default
            : new TopicRetention(
                retention.MaxMessages,
                retention.MaxBytes,
                retention.MaxAgeMs,
                retention.RequireCheckpoint
            );

    private static Topic ToTopic(TopicDescription topic, bool existed = false) =>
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
            ConsumerCount = (uint)topic.ConsumerCount,
            Existed = existed,
        };
}
