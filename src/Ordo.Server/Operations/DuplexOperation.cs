using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>An operation with a stream in each direction.</summary>
/// <param name="permission">
/// The permission that is needed to open the stream. The caller must have it on all names.
/// </param>
internal sealed class DuplexOperation<TRequest, TReply>(Permission permission) : Operation(typeof(TRequest))
    where TRequest : class
    where TReply : class
{
    /// <summary>Serves the stream. Returns the error that ends it, or null if it ends normally.</summary>
    public required Func<IDuplexStream<TRequest, TReply>, OperationCall, Task<OperationError?>> Run { get; init; }

    public override Permission Permission => permission;

    public override void Accept(IOperationVisitor visitor) => visitor.Visit(this);

    /// <exception cref="OperationCanceledException">The call was canceled.</exception>
    public async Task<OperationError?> ExecuteAsync(IDuplexStream<TRequest, TReply> stream, OperationCall call)
    {
        var error = await call.Caller.AuthorizeAsync(permission, "", isLocalRead: false) ?? await Run(stream, call);
        LogOutcome(call, error);
        return error;
    }
}

/// <summary>The transport of a <see cref="DuplexOperation{TRequest, TReply}"/>.</summary>
internal interface IDuplexStream<TRequest, in TReply>
    where TRequest : class
{
    /// <summary>Returns the next request, or null after the last one.</summary>
    ValueTask<TRequest?> ReadAsync();

    /// <summary>Sends a reply, and waits while the client is not reading. Do not change the reply afterward.</summary>
    Task WriteAsync(TReply reply, CancellationToken cancellation);

    /// <summary>Makes a pending read return or throw, without aborting the call.</summary>
    void CancelPendingRead();
}
