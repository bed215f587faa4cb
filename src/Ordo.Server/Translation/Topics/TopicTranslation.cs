using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using Empty = Google.Protobuf.WellKnownTypes.Empty;
using Topic = Ordo.Protocol.V1.Topic;
using TopicRetention = Ordo.Protocol.V1.TopicRetention;

namespace Ordo.Server.Features;

/// <summary>Translates the requests that publish messages, and that create, update and delete a topic.</summary>
internal static class TopicTranslation
{
    public static readonly CommandTranslation<PublishRequest, PublishResponse> Publish = new()
    {
        ToCommand = request => new PublishCommand(
            request.Name,
            ToContents(request),
            CreateIfMissing: !request.MustExist,
            request.HasIdempotencyKey ? request.IdempotencyKey : null,
            request.HasExpectedOffset ? request.ExpectedOffset : null
        ),
        ToReply = (command, result) => ToPublished(command.TargetName, result),
    };

    public static readonly CommandTranslation<CreateTopicRequest, Topic> Create = new()
    {
        Validate = request => ValidateLimits(request.Retention),
        ToCommand = request => new CreateTopicCommand(
            request.Name,
            ToRetention(request.Retention ?? new()),
            request.KeyRetention?.ToMs()
        ),
        ToReply = (command, result) =>
            new Topic(ToDeletedTopic(command.TargetName))
            {
                AlreadyExisted = result.GetPayload<CreatedTopic>().AlreadyExisted,
            },
    };

    public static readonly CommandTranslation<UpdateTopicRequest, Topic> Update = new()
    {
        Validate = request => ValidateLimits(request.Retention) ?? ValidateClear(request),
        ToCommand = request => new UpdateRetentionCommand(
            request.Name,
            GetNewLimit(request, RetentionLimit.MaxMessages),
            GetNewLimit(request, RetentionLimit.MaxBytes),
            GetNewLimit(request, RetentionLimit.MaxAge),
            request.KeyRetention?.ToMs()
        ),
        ToReply = (command, _) => ToDeletedTopic(command.TargetName),
    };

    public static readonly CommandTranslation<DeleteTopicRequest, Empty> Delete = new()
    {
        ToCommand = request => new DeleteTopicCommand(request.Name),
    };

    /// <summary>Creates the reply to a successful command whose topic was deleted before it could be read.</summary>
    public static Topic ToDeletedTopic(string name) =>
        new()
        {
            Name = name,
            FirstOffset = 1,
            Retention = new(),
            KeyRetention = new(),
        };

    private static PublishResponse ToPublished(string name, in CommandResult result)
    {
        var offsets = result.GetPayload<PublishedOffsets>();
        var response = new PublishResponse
        {
            Name = name,
            First = offsets.FirstOffset,
            Last = offsets.LastOffset,
        };
        if (offsets.KeyRetentionEndsAtMs != 0)
        {
            response.KeyRetentionEndsAt = ProtobufTime.ToTimestamp(offsets.KeyRetentionEndsAtMs);
            response.Replayed = result.IsReplayedByIdempotencyKey;
        }

        return response;
    }

    private static MessageContent[] ToContents(PublishRequest request)
    {
        var contents = new MessageContent[request.Messages.Count];
        for (var i = 0; i < contents.Length; i++)
        {
            var message = request.Messages[i];
            var headers = message.Headers.Count == 0 ? null : message.Headers;
            contents[i] = new MessageContent(message.Data.Memory, message.ContentType, headers);
        }

        return contents;
    }

    private static string? ValidateLimits(TopicRetention? retention) =>
        Enum.GetValues<RetentionLimit>().Any(limit => GetLimit(retention, limit) <= 0)
            ? "A retention limit must be positive. For no limit, omit it from a new topic, or clear it in an update."
            : null;

    private static string? ValidateClear(UpdateTopicRequest request) =>
        request.Clear.Distinct().Count(limit => CanClear(request, limit)) < request.Clear.Count
            ? "Invalid clear. List each retention limit at most once, and only if the request does not also set it."
            : null;

    private static bool CanClear(UpdateTopicRequest request, RetentionLimit limit) =>
        limit != RetentionLimit.Unspecified && Enum.IsDefined(limit) && GetLimit(request.Retention, limit) is null;

    private static long? GetLimit(TopicRetention? retention, RetentionLimit limit) =>
        (limit, retention) switch
        {
            (RetentionLimit.MaxMessages, { HasMaxMessages: true }) => retention.MaxMessages,
            (RetentionLimit.MaxBytes, { HasMaxBytes: true }) => retention.MaxBytes,
            (RetentionLimit.MaxAge, { MaxAge: { } age }) => age.ToMs(),
            _ => null,
        };

    /// <summary>Returns null to keep the limit. The state stores the absence of a limit as 0.</summary>
    private static long? GetNewLimit(UpdateTopicRequest request, RetentionLimit limit) =>
        request.Clear.Contains(limit) ? 0 : GetLimit(request.Retention, limit);

    private static StateMachine.TopicRetention ToRetention(TopicRetention retention) =>
        new(retention.MaxMessages, retention.MaxBytes, retention.MaxAge?.ToMs() ?? 0);
}
