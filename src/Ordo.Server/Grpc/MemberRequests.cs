using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Replication;
using Ordo.Server.Access;
using Ordo.Server.Http;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server.Grpc;

/// <summary>
/// What every service does with the member: submit and read for a call, and say why there is no result.
/// </summary>
internal sealed class MemberRequests(MemberHost host, TimeSpan deadline)
{
    public const int MaxPage = 1000; // Also when nothing is said.

    public MemberHost Host => host;

    public static void Check(string? error)
    {
        if (error is not null)
        {
            throw CallProblem.Invalid(error).AsException();
        }
    }

    /// <summary>How much of a list is asked for.</summary>
    public static int PageOf(ListRequest request)
    {
        Check(request.After.Length == 0 ? null : SequenceName.Check(request.After));
        Check(request.Limit > MaxPage ? $"limit is {request.Limit}; allowed: 1 to {MaxPage}." : null);
        return request.Limit == 0 ? MaxPage : (int)request.Limit;
    }

    public async Task<CommandResult> SubmitAsync(Command command, SessionRequest? session, ServerCallContext context)
    {
        var request = session is null
            ? (SessionPlace?)null
            : new SessionPlace(session.SessionId, session.Number, session.LowestAwaited);
        var (right, name) = Permissions.Of(command);
        await PermitAsync(right, name, context);
        Check(command.Check() ?? request?.Check());
        var principal = Caller.Of(context.GetHttpContext()).Principal;
        var outcome = await host.SubmitAsync(principal, command, request, TimeFor(context));
        ThrowIf(outcome.Failure);
        return outcome.Result.Status == CommandStatus.Ok
            ? outcome.Result
            : throw CallProblem.Of(outcome.Result, command).AsException();
    }

    /// <param name="name">What is read; empty for everything.</param>
    /// <param name="wrong">What is wrong with the request.</param>
    public async Task<T> ReadAsync<T>(
        string name,
        Func<OrdoState, T> read,
        ReadLevel level,
        ServerCallContext context,
        string? wrong = null
    )
    {
        await PermitAsync(Right.Read, name, context);
        Check(wrong);
        Check(Enum.IsDefined(level) ? null : $"level is {(int)level}; allowed: 0 (linearizable) and 1 (local).");
        var caller = Caller.Of(context.GetHttpContext());
        var (outcome, denial) = await caller.ReadAsync(
            Right.Read,
            name,
            read,
            level == ReadLevel.Local,
            TimeFor(context)
        );
        ThrowIf(denial);
        ThrowIf(outcome.Failure);
        return outcome.Value!;
    }

    /// <summary>Ends the call if its client lacks a permission.</summary>
    public static async ValueTask PermitAsync(Right right, string name, ServerCallContext context) =>
        ThrowIf(await Caller.Of(context.GetHttpContext()).CheckOrCatchUpAsync(right, name));

    public static void ThrowIf(Problem? denial)
    {
        if (denial is { } problem)
        {
            throw CallProblem.Of(problem).AsException();
        }
    }

    public static void ThrowIf(Failure? failure)
    {
        if (failure is { } known)
        {
            throw CallProblem.Of(known).AsException();
        }
    }

    /// <summary>
    /// A call waits no longer than its own deadline, and no longer than the member lets anybody wait.
    /// </summary>
    public TimeSpan TimeFor(ServerCallContext context)
    {
        var left = context.Deadline - DateTime.UtcNow;
        return left >= deadline ? deadline
            : left > TimeSpan.Zero ? left
            : TimeSpan.Zero;
    }
}
