using Google.Protobuf;
using Ordo.Client;
using Ordo.Protocol;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Takes the place of the server's front end, for the few messages that a <see cref="SessionClient"/> uses.
/// </summary>
internal static class ProtocolTranslator
{
    private static readonly TimeSpan UnreachableAfter = TimeSpan.FromSeconds(1.5);

    public static PublishRequest ToRequest(PublishCommand command)
    {
        var request = new PublishRequest { Name = command.TopicName };
        foreach (var message in command.Messages)
        {
            request.Messages.Add(
                new Protocol.V1.NewMessage
                {
                    Data = ByteString.CopyFrom(message.Data.Span),
                    ContentType = message.ContentType,
                    Headers = { message.Headers?.ToDictionary() ?? [] },
                }
            );
        }

        if (command.ExpectedOffset is { } offset)
        {
            request.ExpectedOffset = offset;
        }

        return request;
    }

    public static Command ToCommand(RequestItem item) =>
        item switch
        {
            { Next: { } next } => ToCommand(next),
            { NextGroup: { } group } => new NextGroupCommand([.. group.Requests.Select(ToCommand)]),
            _ => new PublishCommand(
                item.Publish.Name,
                [.. item.Publish.Messages.Select(ToContent)],
                ExpectedOffset: item.Publish.HasExpectedOffset ? item.Publish.ExpectedOffset : null
            ),
        };

    public static ResponseItem ToReply(AttemptOutcome outcome, in CommandResult result)
    {
        if (FindError(outcome, result) is { } code)
        {
            return new() { Problem = Problems.Create(code, "Simulated.") };
        }

        return result.Payload switch
        {
            IssuedIds ids => new()
            {
                Next = new()
                {
                    First = ids.FirstId,
                    Last = ids.LastId,
                    Step = ids.Step,
                },
            },
            GroupResults group => new() { NextGroup = new() { Results = { group.Results.Select(ToGroupResult) } } },
            PublishedOffsets offsets => new()
            {
                Publish = new() { First = offsets.FirstOffset, Last = offsets.LastOffset },
            },
            _ => new() { ReleaseLock = new() },
        };
    }

    /// <summary>Returns what a member reports about the cluster and about one of its peers.</summary>
    public static Cluster ToStatus(MemberProcess process, int peerId)
    {
        var info = process.Member!.GetInfo();
        var status = new Cluster
        {
            Term = info.Term.Value,
            Backend = new() { Healthy = info.Problem is null },
        };
        if (!info.LeaderId.IsNone)
        {
            status.Leader = (uint)info.LeaderId.Value;
        }

        foreach (var (id, (peer, receivedAt)) in info.PeerStatuses.Where(entry => entry.Key.Value == peerId))
        {
            var isUnreachable = id != info.LeaderId && process.LocalMonotonicNow - receivedAt > UnreachableAfter;
            var role = isUnreachable ? Protocol.V1.MemberRole.Unreachable : Protocol.V1.MemberRole.Follower;
            status.Members.Add(
                new Protocol.V1.Member
                {
                    Id = (uint)peerId,
                    Term = peer.Term.Value,
                    Role = role,
                }
            );
        }

        return status;
    }

    private static Command ToCommand(NextRequest next)
    {
        var (count, key) = (next.HasCount ? (int)next.Count : 1, next.HasIdempotencyKey ? next.IdempotencyKey : null);
        return PeriodRule.TryParseDate(next.Date, out var date)
            ? new IssueNumbersCommand(next.Name, date, count, key, Reference: next.HasReference ? next.Reference : null)
            : new NextIdsCommand(next.Name, count, !next.MustExist, key);
    }

    private static NextGroupResult ToGroupResult(CommandResult result)
    {
        var reply = ToReply(AttemptOutcome.Completed, result);
        return reply.Problem is null ? new() { Next = reply.Next } : new() { Problem = reply.Problem };
    }

    private static MessageContent ToContent(Protocol.V1.NewMessage message) =>
        new(message.Data.Memory, message.ContentType, TopicReadChecker.GetHeaders(message.Data.ToStringUtf8()));

    private static OrdoErrorCode? FindError(AttemptOutcome outcome, in CommandResult result) =>
        (outcome, result.Status) switch
        {
            (AttemptOutcome.Unavailable, _) => OrdoErrorCode.Unavailable,
            (AttemptOutcome.Unknown, _) => OrdoErrorCode.OutcomeUnknown,
            (_, CommandStatus.Ok) => null,
            (_, CommandStatus.SessionNotFound) => OrdoErrorCode.SessionNotFound,
            (_, CommandStatus.ResponseDiscarded) => OrdoErrorCode.ResponseDiscarded,
            _ when result.ExceedsResponseQuota => OrdoErrorCode.ResponseQuotaExceeded,
            _ when result.ExceedsBudget => OrdoErrorCode.QuotaExceeded,

            // The session stores every other rejection, and the client treats all stored rejections alike.
            _ => OrdoErrorCode.NotFound,
        };
}
