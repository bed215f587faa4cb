using System.Runtime.CompilerServices;
using Ordo.Server.Access;
using Ordo.Server.FlowControl;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>An operation with one request and a stream of replies.</summary>
internal sealed class ServerStreamOperation<TRequest, TReply>(Permission permission) : Operation<TRequest>
    where TRequest : class
    where TReply : class
{
    /// <summary>
    /// Returns the name of the sequence or topic that the request accesses. By default, the caller needs
    /// the operation's permission on all names.
    /// </summary>
    public Func<TRequest, string> Target { get; init; } = static _ => "";

    /// <summary>
    /// The function that produces the replies. It must use <see cref="OperationCall.ReadAsync"/> for its first read of
    /// the state, because that method authorizes the caller. The stream ends at the first error that the function
    /// yields.
    /// </summary>
    public required Func<
        TRequest,
        OperationCall,
        CancellationToken,
        IAsyncEnumerable<OperationResult<TReply>>
    > Run { get; init; }

    public override Permission Permission => permission;

    public override void Accept(IOperationVisitor visitor) => visitor.Visit(this);

    /// <summary>Returns the replies. An error is always the last element.</summary>
    /// <remarks>
    /// Send each reply before asking for the next one. A slow client then holds only one reply in memory.
    /// </remarks>
    /// <exception cref="OperationCanceledException">The call or the enumeration was canceled.</exception>
    public async IAsyncEnumerable<OperationResult<TReply>> ExecuteAsync(
        TRequest request,
        OperationCall call,
        [EnumeratorCancellation] CancellationToken cancellation = default
    )
    {
        var target = Target(request);
        if (await CheckRequestAsync(request, call, permission, target) is { } rejection)
        {
            LogOutcome(call, rejection);
            yield return rejection;
            yield break;
        }

        var stopping = call.Host.Stopping;
        using var expiry = call.Caller.CreateExpirySource();
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(
            cancellation,
            call.Cancellation,
            stopping,
            expiry.Token
        );
        await using var replies = Run(request, call, ending.Token).GetAsyncEnumerator(ending.Token);
        var isFirstReply = true;
        while (await ReadNextAsync(replies, stopping, expiry.Token) is { } result)
        {
            if (!result.IsError && !isFirstReply)
            {
                call.Memory?.HoldReply(call.GetReplyBytes(result.Value));
            }
            else if (!result.IsError && !call.TryHoldReply(result.Value))
            {
                result = FlowController.BusyError;
            }

            // Check the permission before every reply, because it can be revoked while the stream is open.
            if (await call.Caller.CheckPermissionCatchingUpIfDeniedAsync(permission, target) is { } denial)
            {
                result = denial;
            }

            // Log a stream before its first reply, because the client may never read it to the end.
            if (isFirstReply || result.IsError)
            {
                LogOutcome(call, result.Error);
                isFirstReply = false;
            }

            yield return result;
            if (result.IsError)
            {
                yield break;
            }
        }
    }

    private static async ValueTask<OperationResult<TReply>?> ReadNextAsync(
        IAsyncEnumerator<OperationResult<TReply>> replies,
        CancellationToken stopping,
        CancellationToken expiry
    )
    {
        try
        {
            return await replies.MoveNextAsync() ? replies.Current : default(OperationResult<TReply>?);
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            return OperationError.MemberStopping;
        }
        catch (OperationCanceledException) when (expiry.IsCancellationRequested)
        {
            return VerifiedJwt.ExpiredError;
        }
    }
}
