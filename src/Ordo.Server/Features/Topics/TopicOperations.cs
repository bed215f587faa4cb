using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using Empty = Google.Protobuf.WellKnownTypes.Empty;
using TopicRetention = Ordo.Protocol.V1.TopicRetention;

namespace Ordo.Server.Features;

/// <summary>Manages topics.</summary>
internal static class TopicOperations
{
    public static readonly CommandOperation<CreateTopicRequest, Topic> Create = new(TopicTranslation.Create)
    {
        CompleteReply = (request, reply, state, _) =>
            state.Topics.Find(request.Name) is { } topic
                ? new Topic(ToTopic(topic)) { AlreadyExisted = reply.AlreadyExisted }
                : reply,
        LogsFailure = true,
    };

    public static readonly ReadOperation<GetTopicRequest, Topic> Get = new(Permission.Read)
    {
        Target = request => request.Name,
        Validate = request => TopicRules.ValidateName(request.Name),
        Read = (request, state, _) => Find(request.Name, state),
    };

    public static readonly ListOperation<ListTopicsRequest, TopicDescription, Topic, ListTopicsResponse> List = new()
    {
        Validate = request => Page.ValidateLimit(request.HasLimit, request.Limit),
        EnumerateAfter = (_, state, after) => state.Topics.EnumerateAfter(after),
        GetName = row => row.Name,
        ToItem = (row, _, _) => ToTopic(row),
        ToReply = page => new() { Topics = { page.Items }, NextAfter = page.NextAfter },
    };

    public static readonly CommandOperation<UpdateTopicRequest, Topic> Update = new(TopicTranslation.Update)
    {
        CompleteReply = (request, _, state, _) => Find(request.Name, state),
    };

    public static readonly CommandOperation<ExpireTopicKeysRequest, Empty> ExpireKeys = new()
    {
        ToCommand = request => new ExpireTopicKeysCommand(request.Name),
    };

    public static readonly CommandOperation<DeleteTopicRequest, Empty> Delete = new(TopicTranslation.Delete);

    public static readonly CommandOperation<TrimTopicRequest, Topic> Trim = new()
    {
        // With the ID 0, the state machine would trim whichever topic has the name.
        Validate = request =>
            request is { HasTopicId: true, TopicId: 0 }
                ? "Invalid topicId 0. Use the ID from an earlier response, or omit it."
                : null,
        ToCommand = request => new TrimTopicCommand(request.Name, request.Before, request.TopicId),
        ToReply = (request, _) => TopicTranslation.ToDeletedTopic(request.Name),
        CompleteReply = (request, _, state, _) => Find(request.Name, state),
    };

    private static OperationResult<Topic> Find(string name, IStateView state) =>
        state.Topics.Find(name) is { } topic ? ToTopic(topic) : TopicErrors.TopicNotFound(name);

    private static Topic ToTopic(TopicDescription topic) =>
        new Topic
        {
            Name = topic.Name,
            Id = topic.Id,
            FirstOffset = topic.FirstRetainedOffset,
            LastOffset = topic.LastOffset,
            Bytes = topic.SizeBytes,
            Retention = new TopicRetention
            {
                MaxMessages = topic.Retention.MaxMessages,
                MaxBytes = topic.Retention.MaxBytes,
                MaxAge = topic.Retention.MaxAgeMs == 0 ? null : ProtobufTime.ToDuration(topic.Retention.MaxAgeMs),
            }.WithoutEmptyFields(),
            KeyRetention = ProtobufTime.ToDuration(topic.KeyRetentionMs),
            ConsumerCount = (uint)topic.ConsumerCount,
        }.WithoutEmptyFields();
}
