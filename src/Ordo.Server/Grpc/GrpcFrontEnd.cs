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
internal sealed class GrpcFrontEnd(MemberHost host, TimeSpan deadline)
{
    public const int MaxPageSize = 1000; // Also when nothing is said.

    public MemberHost MemberHost => host;

    public static void ThrowIfInvalid(string? error)
    {
        if (error is not null)
        {
            throw GrpcError.InvalidArgument(error).ToException();
        }
    }

    /// <summary>How much of a list is asked for.</summary>
    public static int ValidateAndGetPageSize(ListRequest request)
    {
        ThrowIfInvalid(request.After.Length == 0 ? null : ResourceNameRules.Validate(request.After));
        ThrowIfInvalid(request.Limit > MaxPageSize ? $"limit is {request.Limit}; allowed: 1 to {MaxPageSize}." : null);
        return request.Limit == 0 ? MaxPageSize : (int)request.Limit;
    }

    public async Task<CommandResult> AuthorizeAndSubmitAsync(
        Command command,
        SessionRequest? session,
        ServerCallContext context
    )
    {
        var request = session is null
            ? (SessionRequestId?)null
            : new SessionRequestId(session.SessionId, session.Number, session.LowestPending);
        var (permission, name) = CommandPermissions.GetRequiredPermissionAndTarget(command);
        await RequirePermissionAsync(permission, name, context);
        ThrowIfInvalid(command.Validate() ?? request?.Validate());
        var principal = Caller.FromHttpContext(context.GetHttpContext()).Principal;
        var outcome = await host.SubmitAsync(principal, command, request, GetTimeout(context));
        ThrowIfFailed(outcome.Failure);
        return outcome.Result.Status == CommandStatus.Ok
            ? outcome.Result
            : throw GrpcError.From(outcome.Result, command).ToException();
    }

    /// <param name="name">What is read; empty for everything.</param>
    /// <param name="validationError">What is wrong with the request.</param>
    public async Task<T> AuthorizeAndReadStateAsync<T>(
        string name,
        Func<OrdoState, T> read,
        ReadLevel level,
        ServerCallContext context,
        string? validationError = null
    )
    {
        await RequirePermissionAsync(Permission.Read, name, context);
        ThrowIfInvalid(validationError);
        ThrowIfInvalid(
            Enum.IsDefined(level) ? null : $"level is {(int)level}; allowed: 0 (linearizable) and 1 (local)."
        );
        var caller = Caller.FromHttpContext(context.GetHttpContext());
        var (outcome, denial) = await caller.ReadStateAndAuthorizeAsync(
            Permission.Read,
            name,
            read,
            level == ReadLevel.Local,
            GetTimeout(context)
        );
        ThrowIfProblem(denial);
        ThrowIfFailed(outcome.Failure);
        return outcome.Value!;
    }

    /// <summary>Ends the call if its client lacks a permission.</summary>
    public static async ValueTask RequirePermissionAsync(
        Permission permission,
        string name,
        ServerCallContext context
    ) =>
        ThrowIfProblem(
            await Caller
                .FromHttpContext(context.GetHttpContext())
                .CheckPermissionCatchingUpIfDeniedAsync(permission, name)
        );

    public static void ThrowIfProblem(HttpProblem? denial)
    {
        if (denial is { } problem)
        {
            throw GrpcError.From(problem).ToException();
        }
    }

    public static void ThrowIfFailed(Failure? failure)
    {
        if (failure is { } actual)
        {
            throw GrpcError.From(actual).ToException();
        }
    }

    /// <summary>
    /// A call waits no longer than its own deadline, and no longer than the member lets anybody wait.
    /// </summary>
    public TimeSpan GetTimeout(ServerCallContext context)
    {
        var remaining = context.Deadline - DateTime.UtcNow;
        return remaining >= deadline ? deadline
            : remaining > TimeSpan.Zero ? remaining
            : TimeSpan.Zero;
    }
}
