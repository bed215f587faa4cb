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
internal sealed class MemberFace(MemberHost host, TimeSpan deadline, int maxBodyBytes)
{
    private const string ReadHeader = "Ordo-Read"; // Of an answer to a read: at which level it was made.
    private const string RepeatedHeader = "Ordo-Repeated"; // Of an answer that the key had before; a session's repeats stay as they were.

    public MemberHost Host { get; } = host;

    public int MaxBodyBytes { get; } = maxBodyBytes;

    public TimeSpan Deadline { get; } = deadline;

    /// <summary>Has a command ordered; null when there is no good result, and then the problem is written.</summary>
    public async Task<CommandResult?> SubmitAsync(HttpContext context, Command command, SessionPlace? session) =>
        await ResultOfAsync(
            context,
            command,
            await Host.SubmitAsync(Caller.Of(context).Principal, command, session, Deadline)
        );

    /// <summary>The same with the command that the JSON of the request says.</summary>
    public async Task<CommandResult?> SubmitAsync<T>(HttpContext context, string name, BodyReader<T> tryRead)
        where T : Command
    {
        var (json, refusal) = await RequestBody.ReadJsonAsync(context.Request, MaxBodyBytes);
        if (refusal is { } refused)
        {
            refused.Write(context.Response);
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

        return await SubmitAsync(context, command, session);
    }

    /// <summary>Answers a request that says everything in its path, and whose success has nothing to tell.</summary>
    public async Task CarryOutAsync(HttpContext context, Command command)
    {
        if (await RequestBody.RefuseAnyAsync(context.Request, MaxBodyBytes) is { } refusal)
        {
            refusal.Write(context.Response);
        }
        else if (command.Check() is { } wrong)
        {
            Problem.Invalid(wrong).Write(context.Response);
        }
        else if (!SessionHeaders.TryRead(context.Request.Headers, out var session, out var problem))
        {
            problem.Write(context.Response);
        }
        else if (await SubmitAsync(context, command, session) is not null)
        {
            context.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }

    /// <summary>What a command came to; null when that is no good result, and then the problem is written.</summary>
    public async Task<CommandResult?> ResultOfAsync(HttpContext context, Command command, CommandOutcome outcome)
    {
        if (outcome.Failure is { } failure)
        {
            Of(failure).Write(context.Response);
            return null;
        }

        if (outcome.Result.KeyRepeated)
        {
            context.Response.Headers[RepeatedHeader] = "true";
        }

        if (outcome.Result.Status != CommandStatus.Ok)
        {
            var problem =
                outcome.Result.Status == CommandStatus.Exhausted && command is NextCommand next
                    ? CommandProblem.Exhausted(next, await LeftAsync(next.Name))
                    : CommandProblem.Of(outcome.Result, command);
            problem.Write(context.Response);
            return null;
        }

        return outcome.Result;
    }

    /// <summary>
    /// Reads the state at the level of <c>?read=</c>; null when nothing was read, and then the problem is written.
    /// </summary>
    public async Task<T?> ReadAsync<T>(HttpContext context, Func<OrdoState, T> read)
        where T : class
    {
        string? level = context.Request.Query["read"];
        if (level is not (null or "local" or "linearizable"))
        {
            Problem.Invalid($"read is {Quoted.Text(level)}; allowed: linearizable or local.").Write(context.Response);
            return null;
        }

        var need = Need.Of(context);
        var name = need.NameIn(context.Request);
        var (outcome, denial) = await Caller.Of(context).ReadAsync(need.Right, name, read, level == "local", Deadline);
        denial?.Write(context.Response);
        var value = ValueOf(context, outcome);
        if (value is not null)
        {
            context.Response.Headers[ReadHeader] = level ?? "linearizable";
        }

        return value;
    }

    /// <summary>What a read gave; null when nothing was read, and then the problem is written.</summary>
    public static T? ValueOf<T>(HttpContext context, ReadOutcome<T> outcome)
        where T : class
    {
        if (outcome.Failure is { } failure)
        {
            Of(failure).Write(context.Response);
        }

        return outcome.Value;
    }

    /// <summary>
    /// Reads on for an answer that has begun; null when it reads no more, and then the answer is cut off.
    /// </summary>
    public async Task<T?> ReadOnAsync<T>(HttpContext context, Func<OrdoState, T> read)
        where T : class
    {
        // This member's own state is never older than what it read first, at whichever level.
        var outcome = await Host.ReadAsync(read, local: true, Deadline);
        var name = Need.Of(context).NameIn(context.Request);
        if (outcome.Failure is not null || Caller.Of(context).Check(Right.Read, name) is not null)
        {
            context.Abort(); // The status may already have been sent.
            return null;
        }

        return outcome.Value;
    }

    /// <summary>How many ids a sequence can still give, as far as this member knows.</summary>
    private async Task<long?> LeftAsync(string name)
    {
        var outcome = await Host.ReadAsync(
            state => state.Sequences.TryGet(name, out var sequence) ? Left(sequence) : (long?)null,
            local: true,
            Deadline
        );
        return outcome.Failure is null ? outcome.Value : null;
    }

    private static long Left(in SequenceView sequence) =>
        (long)(((Int128)long.MaxValue - sequence.Last) / sequence.Step);

    /// <summary>
    /// Not done is 503, unknown is 504 (docs/GUARANTEES.md), and what cannot be as things are is 409.
    /// </summary>
    public static Problem Of(in Failure failure) =>
        failure.Kind switch
        {
            FailureKind.NotDone => Problem.NotDone("not-done", failure.Reason),
            FailureKind.Refused => new Problem(StatusCodes.Status409Conflict, "refused", failure.Reason),
            _ => new Problem(StatusCodes.Status504GatewayTimeout, "unknown", failure.Reason),
        };
}

/// <summary>
/// Reads the command that a body says of what is named; false when it says none, and then there is a problem.
/// </summary>
internal delegate bool BodyReader<T>(string name, ReadOnlySequence<byte> json, out T command, out Problem problem);
