using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>The part of <see cref="CommandErrors"/> for topics.</summary>
internal static class TopicErrors
{
    /// <summary>Returns null if the status belongs to another feature.</summary>
    public static OperationError? Find(in CommandResult result, string name) =>
        result.Status switch
        {
            CommandStatus.TopicNotFound => TopicNotFound(name),
            CommandStatus.TopicReplaced => new(
                OrdoErrorCode.TopicNotFound,
                $"The topic '{name}' was deleted, recreated or restored after you received this cursor. Read the "
                    + "topic again without the cursor to get a current cursor."
            ),
            CommandStatus.MessageNotFound => new(
                OrdoErrorCode.NotFound,
                "The topic has no message at this offset. The message was already trimmed, or has not been "
                    + "published yet."
            ),
            CommandStatus.OffsetTrimmed => new(
                OrdoErrorCode.NotFound,
                $"The topic '{name}' no longer has the message at this offset. Use at least "
                    + $"{result.GetPayload<NearestOffset>().Offset}."
            ),
            CommandStatus.OffsetBeyondEnd => new(
                OrdoErrorCode.NotFound,
                $"The offset is beyond the end of the topic '{name}'. Use at most "
                    + $"{result.GetPayload<NearestOffset>().Offset}, which is the offset of the next message."
            ),
            CommandStatus.OffsetMismatch => new(
                OrdoErrorCode.OffsetMismatch,
                $"The next offset of the topic '{name}' is {result.GetPayload<NearestOffset>().Offset}, which is "
                    + "not the offset that the request expected. Nothing was published. Read the new messages, and "
                    + "try again."
            ),
            _ => null,
        };

    public static OperationError TopicNotFound(string name) =>
        new(OrdoErrorCode.TopicNotFound, $"There is no topic '{name}'.");

    public static OperationError OffsetOutOfRange(TopicPage page, string topic)
    {
        var cause = page.CursorError switch
        {
            CursorError.TopicIdMismatch =>
                $"The topic '{topic}' was recreated or restored after this cursor was issued.",
            CursorError.BeyondEnd =>
                $"The offset is beyond the end of the topic '{topic}', which may have been recreated or restored.",
            _ => $"The topic '{topic}' no longer has the messages at the requested offset.",
        };
        return new(OrdoErrorCode.OffsetOutOfRange, $"{cause} Continue from offset {page.NextCursor.NextOffset}.")
        {
            Resume = new ResumePoint(page.TopicId, page.NextCursor.NextOffset),
        };
    }
}
