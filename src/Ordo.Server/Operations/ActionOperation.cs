using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>
/// An operation that runs custom code, for example to transfer leadership or to combine reads and commands.
/// </summary>
internal sealed class ActionOperation<TRequest, TReply>(Permission permission) : UnaryOperation<TRequest, TReply>
    where TRequest : class
    where TReply : class
{
    /// <summary>
    /// Returns the name of the sequence, topic or lock that the request accesses. By default, the caller
    /// needs the operation's permission on all names.
    /// </summary>
    public Func<TRequest, string> Target { get; init; } = static _ => "";

    /// <summary>
    /// Runs the operation. At this point, the permission has been checked only against a user list that may be
    /// outdated. <see cref="OperationCall.ReadAsync"/> and <see cref="OperationCall.SubmitAsync"/> check it again.
    /// Before any other action with a side effect, call <see cref="Access.Caller.CatchUpAndCheckPermissionAsync"/>.
    /// </summary>
    public required Func<TRequest, OperationCall, Task<OperationResult<TReply>>> Run { get; init; }

    public override Permission Permission => permission;

    protected override async ValueTask<OperationResult<TReply>> ExecuteCoreAsync(
        TRequest request,
        OperationCall call
    ) =>
        await CheckRequestAsync(request, call, permission, Target(request)) is { } rejection
            ? rejection
            : await Run(request, call);
}
