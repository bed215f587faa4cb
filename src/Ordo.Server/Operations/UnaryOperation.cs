using Ordo.Server.FlowControl;

namespace Ordo.Server.Operations;

/// <summary>An operation with one request and one reply.</summary>
internal abstract class UnaryOperation<TRequest, TReply> : Operation<TRequest>
    where TRequest : class
    where TReply : class
{
    public async ValueTask<OperationResult<TReply>> ExecuteAsync(TRequest request, OperationCall call)
    {
        var result = await ExecuteCoreAsync(request, call);
        if (!result.IsError && !TryHoldReply(result.Value, call))
        {
            result = FlowController.BusyError;
        }

        LogOutcome(call, result.Error);
        return result;
    }

    public sealed override void Accept(IOperationVisitor visitor) => visitor.Visit(this);

    /// <summary>Reserves memory for the reply. If that fails, the client must repeat the request.</summary>
    protected virtual bool TryHoldReply(TReply reply, OperationCall call) => call.TryHoldReply(reply);

    protected abstract ValueTask<OperationResult<TReply>> ExecuteCoreAsync(TRequest request, OperationCall call);
}
