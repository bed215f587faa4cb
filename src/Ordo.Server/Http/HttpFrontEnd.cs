using System.Buffers;
using Microsoft.AspNetCore.Http;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Http;

/// <summary>
/// What every resource of the REST face does with the member: submit, read, and say why there is no result.
/// </summary>
internal sealed class HttpFrontEnd(MemberHost host, TimeSpan deadline, int maxBodyBytes)
{
    private const string ReadLevelHeader = "Ordo-Read"; // Of an answer to a read: at which level it was made.
    private const string IdempotentReplayHeader = "Ordo-Repeated"; // Of an answer that the key had before; a session's repeats stay as they were.

    public MemberHost MemberHost { get; } = host;

    public int MaxRequestBodyBytes { get; } = maxBodyBytes;

    public TimeSpan RequestTimeout { get; } = deadline;

    /// <summary>Has a command ordered; null when there is no good result, and then the problem is written.</summary>
    public async Task<CommandResult?> SubmitOrWriteProblemAsync(
        HttpContext context,
        Command command,
        SessionRequestId? session
    ) =>
        await GetResultOrWriteProblemAsync(
            context,
            command,
            await MemberHost.SubmitAsync(Caller.FromHttpContext(context).Principal, command, session, RequestTimeout)
        );

    /// <summary>The same with the command that the JSON of the request says.</summary>
    public async Task<CommandResult?> SubmitOrWriteProblemAsync<T>(
        HttpContext context,
        string name,
        CommandBodyParser<T> tryRead
    )
        where T : Command
    {
        var (json, rejection) = await RequestBody.ReadJsonAsync(context.Request, MaxRequestBodyBytes);
        if (rejection is { } bodyProblem)
        {
            bodyProblem.Write(context.Response);
            return null;
        }

        if (
            !tryRead(name, json, out var command, out var problem)
            || !SessionHeaders.TryRead(context.Request.Headers, out var session, out problem)
        )
        {
            problem.Write(context.Response);
            return null;
        }

        return await SubmitOrWriteProblemAsync(context, command, session);
    }

    /// <summary>Answers a request that says everything in its path, and whose success has nothing to tell.</summary>
    public async Task SubmitAndRespondNoContentAsync(HttpContext context, Command command)
    {
        if (await RequestBody.ValidateEmptyAsync(context.Request, MaxRequestBodyBytes) is { } rejection)
        {
            rejection.Write(context.Response);
        }
        else if (command.Validate() is { } error)
        {
            HttpProblem.Invalid(error).Write(context.Response);
        }
        else if (!SessionHeaders.TryRead(context.Request.Headers, out var session, out var problem))
        {
            problem.Write(context.Response);
        }
        else if (await SubmitOrWriteProblemAsync(context, command, session) is not null)
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }

    /// <summary>What a command came to; null when that is no good result, and then the problem is written.</summary>
    public async Task<CommandResult?> GetResultOrWriteProblemAsync(
        HttpContext context,
        Command command,
        CommandOutcome outcome
    )
    {
        if (outcome.Failure is { } failure)
        {
            ToProblem(failure).Write(context.Response);
            return null;
        }

        if (outcome.Result.IsReplayedByIdempotencyKey)
        {
            context.Response.Headers[IdempotentReplayHeader] = "true";
        }

        if (outcome.Result.Status != CommandStatus.Ok)
        {
            var problem =
                outcome.Result.Status == CommandStatus.SequenceExhausted && command is NextIdsCommand next
                    ? CommandProblemFactory.SequenceExhausted(next, await GetRemainingIdCountAsync(next.Name))
                    : CommandProblemFactory.FromResult(outcome.Result, command);
            problem.Write(context.Response);
            return null;
        }

        return outcome.Result;
    }

    /// <summary>
    /// Reads the state at the level of <c>?read=</c>; null when nothing was read, and then the problem is written.
    /// </summary>
    public async Task<T?> ReadStateOrWriteProblemAsync<T>(HttpContext context, Func<OrdoState, T> read)
        where T : class
    {
        string? level = context.Request.Query["read"];
        if (level is not (null or "local" or "linearizable"))
        {
            HttpProblem
                .Invalid($"read is {ClientInputText.QuoteAndTruncate(level)}; allowed: linearizable or local.")
                .Write(context.Response);
            return null;
        }

        var requirement = PermissionRequirement.FromHttpContext(context);
        var name = requirement.GetResourceName(context.Request);
        var (outcome, denial) = await Caller
            .FromHttpContext(context)
            .ReadStateAndAuthorizeAsync(requirement.Permission, name, read, level == "local", RequestTimeout);
        denial?.Write(context.Response);
        var value = GetValueOrWriteProblem(context, outcome);
        if (value is not null)
        {
            context.Response.Headers[ReadLevelHeader] = level ?? "linearizable";
        }

        return value;
    }

    /// <summary>What a read gave; null when nothing was read, and then the problem is written.</summary>
    public static T? GetValueOrWriteProblem<T>(HttpContext context, ReadOutcome<T> outcome)
        where T : class
    {
        if (outcome.Failure is { } failure)
        {
            ToProblem(failure).Write(context.Response);
        }

        return outcome.Value;
    }

    /// <summary>
    /// Reads on for an answer that has begun; null when it reads no more, and then the answer is cut off.
    /// </summary>
    public async Task<T?> ReadLocalStateOrAbortAsync<T>(HttpContext context, Func<OrdoState, T> read)
        where T : class
    {
        // This member's own state is never older than what it read first, at whichever level.
        var outcome = await MemberHost.ReadAsync(read, local: true, RequestTimeout);
        var name = PermissionRequirement.FromHttpContext(context).GetResourceName(context.Request);
        if (
            outcome.Failure is not null
            || Caller.FromHttpContext(context).CheckPermission(Permission.Read, name) is not null
        )
        {
            context.Abort(); // The status may already have been sent.
            return null;
        }

        return outcome.Value;
    }

    /// <summary>How many ids a sequence can still give, as far as this member knows.</summary>
    private async Task<long?> GetRemainingIdCountAsync(string name)
    {
        var outcome = await MemberHost.ReadAsync(
            state => state.Sequences.TryGet(name, out var sequence) ? CountRemainingIds(sequence) : (long?)null,
            local: true,
            RequestTimeout
        );
        return outcome.Failure is null ? outcome.Value : null;
    }

    private static long CountRemainingIds(in SequenceState sequence) =>
        (long)(((Int128)long.MaxValue - sequence.LastId) / sequence.Step);

    /// <summary>
    /// Not done is 503, unknown is 504 (docs/GUARANTEES.md), and what cannot be as things are is 409.
    /// </summary>
    public static HttpProblem ToProblem(in Failure failure) =>
        failure.Kind switch
        {
            FailureKind.Unavailable => HttpProblem.Unavailable("unavailable", failure.Reason),
            FailureKind.Rejected => new HttpProblem(StatusCodes.Status409Conflict, "rejected", failure.Reason),
            _ => new HttpProblem(StatusCodes.Status504GatewayTimeout, "outcome-unknown", failure.Reason),
        };
}

/// <summary>
/// Reads the command that a body says of what is named; false when it says none, and then there is a problem.
/// </summary>
internal delegate bool CommandBodyParser<T>(
    string name,
    ReadOnlySequence<byte> json,
    out T command,
    out HttpProblem problem
);
