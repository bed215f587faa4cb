using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>The part of <see cref="CommandErrors"/> for retries, by client session or idempotency key.</summary>
internal static class SessionErrors
{
    public const string OwnSessionMessage =
        "An item cannot have a session of its own. Set the session_id of the ExecuteRequest instead.";

    /// <summary>Returns null if the status belongs to another feature.</summary>
    public static OperationError? Find(in CommandResult result, Command command) =>
        result.Status switch
        {
            CommandStatus.SessionNotFound when command is DeleteSessionCommand close => new(
                OrdoErrorCode.NotFound,
                $"There is no session {close.SessionId}."
            ),
            CommandStatus.SessionNotFound => new(
                OrdoErrorCode.SessionNotFound,
                "The session was deleted, has expired, was evicted, or belongs to another user. This attempt "
                    + "was not executed, but if you have sent the request before, its outcome is unknown. Create a "
                    + "new session."
            ),
            CommandStatus.SessionWindowExceeded => new(
                OrdoErrorCode.Rejected,
                "This request is too far ahead of the oldest pending request in its session. Their request "
                    + $"numbers must differ by less than {SessionRequestId.RequestWindowSize}. Wait for the "
                    + "responses to earlier requests, and then retry."
            ),
            CommandStatus.ResponseDiscarded => new(
                OrdoErrorCode.ResponseDiscarded,
                "The response to this request is no longer stored. The client has acknowledged it, or its "
                    + "document numbers have been trimmed. Do not send this request number again."
            ),
            CommandStatus.RequestNumberReused => new(
                OrdoErrorCode.RequestNumberReused,
                "The session used this request number for another request, possibly from a copy of this process. "
                    + "Send this request in a new session."
            ),
            CommandStatus.IdempotencyKeyReused when result.Payload is IssuedIds { Template: { } template } ids =>
                KeyOfDocument(ids, template, command as IssueNumbersCommand),

            // This result is from feature level 1. It does not say whether its number is void, so do not name it.
            CommandStatus.IdempotencyKeyReused when result.Payload is ReusedIdempotencyKey { Number: not "" } => new(
                OrdoErrorCode.KeyReused,
                "This idempotency key was used with another date, series, count or reference. For the same "
                    + "document, repeat the original request. Only another document needs a new key."
            ),
            CommandStatus.IdempotencyKeyReused when command is IssueNumbersCommand => new(
                OrdoErrorCode.KeyReused,
                "This idempotency key was used with another date, series, count or reference, and a number that it "
                    + "received is void. The key cannot get another number, so a document that needs one needs a "
                    + "new key."
            ),
            CommandStatus.IdempotencyKeyReused => new(
                OrdoErrorCode.KeyReused,
                "This idempotency key was used for another request. To retry the earlier request, send it "
                    + "unchanged. For a new request, use a new key."
            ),
            _ => null,
        };

    private static OperationError KeyOfDocument(IssuedIds ids, NumberTemplate template, IssueNumbersCommand? request)
    {
        var (number, date) = (template.Format(ids.FirstId), template.DocumentDateText);
        var count = ids.LastId - ids.FirstId + 1;

        // The result lacks the stored reference. It must be the cause if everything else is the same.
        var (difference, original) = request switch
        {
            null => ("date, series, count or reference", "the same values"),
            _ when request.Series != template.Series => ("series", "its original series"),
            _ when request.Count != count => ("count", $"the count {count}"),
            _ when request.DocumentDate == template.DocumentDate => ("reference", "its original reference"),
            { Reference: null } => ("date", $"the date {date}"),
            _ => ("date, and possibly another reference", $"the date {date} and its original reference"),
        };
        return new(
            OrdoErrorCode.KeyReused,
            $"This idempotency key belongs to {number}, dated {date}, but the request has another {difference}. For "
                + $"the same document, repeat the original request with {original}. Only another document needs a "
                + "new key."
        )
        {
            StoredDocument = (number, date),
        };
    }
}
