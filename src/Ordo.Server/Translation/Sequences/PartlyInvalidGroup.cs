using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>A well-formed group that may have invalid requests. Each fails alone, and the others run.</summary>
/// <remarks>
/// Validation depends only on the request. A retry therefore submits the same command, and gets the stored result.
/// </remarks>
internal sealed class PartlyInvalidGroup
{
    /// <summary>Why each request is invalid, or null for a valid one.</summary>
    private readonly string?[] _violations;
    private readonly List<Command> _validCommands = [];

    private PartlyInvalidGroup(NextGroupRequest group)
    {
        _violations = new string?[group.Requests.Count];
        foreach (var (index, request) in group.Requests.Index())
        {
            var command = SequenceTranslation.Next.ToCommand(request);
            _violations[index] = SequenceTranslation.Next.Validate!(request) ?? command.Validate();
            if (_violations[index] is null)
            {
                _validCommands.Add(command);
            }
        }

        Command = _validCommands switch
        {
            [] => null,
            [var only] => only,
            _ => new NextGroupCommand(_validCommands),
        };
    }

    /// <summary>The command for the valid requests, or null if there are none.</summary>
    public Command? Command { get; }

    /// <summary>Separates the invalid requests. Returns null if the group is malformed as a whole.</summary>
    public static PartlyInvalidGroup? TryCreate(NextGroupRequest group) => IsWellFormed(group) ? new(group) : null;

    /// <summary>Creates the reply of a group that has no <see cref="Command"/>.</summary>
    public NextGroupResponse ToReply() => Combine([]);

    /// <summary>Creates the reply from the result of <see cref="Command"/>, or the error of the whole group.</summary>
    public OperationResult<NextGroupResponse> ToReply(in CommandResult result) =>
        result switch
        {
            { Payload: GroupResults results } => Combine([.. NextGroupCommand.SplitRuns(results)]),
            _ when Command is NextGroupCommand || ConcernsWholeGroup(result) => CommandErrors.FromResult(
                result,
                Command!
            ),
            _ => Combine([result]),
        };

    private static bool IsWellFormed(NextGroupRequest group) =>
        group is { Name: "", Session: null }
        && group.Requests is { Count: >= 2 and <= NextGroupCommand.MaxRequests } and [var first, ..]
        && group.Requests.All(request =>
            request is { Session: null, Fence: null } and ({ HasCount: false } or { Count: 1 })
            && request.Name == first.Name
            && request.HasDate == first.HasDate
            && request.HasIdempotencyKey == first.HasIdempotencyKey
        );

    /// <summary>
    /// Whether the rejection of a single command must become the problem of the whole item. A client regards a problem
    /// within a group as stored by its session, and would neither retry nor create a new session.
    /// </summary>
    private static bool ConcernsWholeGroup(in CommandResult result) =>
        result.IsTransient
        || result.Status
            is CommandStatus.Unauthenticated
                or CommandStatus.SessionNotFound
                or CommandStatus.SessionWindowExceeded
                or CommandStatus.RequestNumberReused
                or CommandStatus.ResponseDiscarded;

    /// <param name="results">One result for each valid request.</param>
    private NextGroupResponse Combine(CommandResult[] results)
    {
        var reply = new NextGroupResponse();
        var validIndex = 0;
        foreach (var violation in _violations)
        {
            if (violation is null)
            {
                reply.Results.Add(SequenceTranslation.ToGroupResult(_validCommands[validIndex], results[validIndex]));
                validIndex++;
            }
            else
            {
                reply.Results.Add(new NextGroupResult { Problem = OperationError.Invalid(violation).ToProblem() });
            }
        }

        return reply;
    }
}
