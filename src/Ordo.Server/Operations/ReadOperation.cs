using Google.Protobuf;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>An operation that builds its reply from a single read of the state machine.</summary>
internal sealed class ReadOperation<TRequest, TReply>(Permission permission) : UnaryOperation<TRequest, TReply>
    where TRequest : class
    where TReply : class, IMessage
{
    /// <summary>
    /// Returns the name of the sequence, topic or lock that the request accesses. By default, the caller
    /// needs the operation's permission on all names.
    /// </summary>
    public Func<TRequest, string> Target { get; init; } = static _ => "";

    /// <summary>Creates the reply. It runs on the event loop, so it must be quick.</summary>
    public required Func<TRequest, IStateView, OperationCall, OperationResult<TReply>> Read { get; init; }

    public override Permission Permission => permission;

    protected override async ValueTask<OperationResult<TReply>> ExecuteCoreAsync(TRequest request, OperationCall call)
    {
        var target = Target(request);
        if (await CheckRequestAsync(request, call, permission, target) is { } rejection)
        {
            return rejection;
        }

        return await call.ReadAsync(permission, target, GetLevel(request), state => Read(request, state, call));
    }
}
