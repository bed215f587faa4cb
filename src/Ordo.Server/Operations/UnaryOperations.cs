using Google.Protobuf;
using Google.Protobuf.Reflection;
using Ordo.Client;
using Ordo.Protocol.V1;
using Ordo.Server.Admission;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>An operation with one request and one reply.</summary>
internal abstract class UnaryOperation<TRequest, TReply>(ServiceDescriptor service, string name)
    : Operation<TRequest>(service, name)
    where TRequest : class
    where TReply : class
{
    /// <summary>Runs the operation, and records it in the audit log if it is administrative.</summary>
    public async ValueTask<OperationResult<TReply>> ExecuteAsync(TRequest request, OperationCall call)
    {
        var result = await ExecuteCoreAsync(request, call);
        if (!result.IsError && !TryHoldReply(result.Value, call))
        {
            result = AdmissionControl.BusyError;
        }

        await AuditAsync(request, call, result.Error);
        return result;
    }

    public sealed override void Accept(IOperationVisitor visitor) => visitor.Visit(this);

    /// <summary>Reserves memory for the reply. If that fails, the client must repeat the request.</summary>
    protected virtual bool TryHoldReply(TReply reply, OperationCall call) => call.TryHoldReply(reply);

    protected abstract ValueTask<OperationResult<TReply>> ExecuteCoreAsync(TRequest request, OperationCall call);
}

/// <summary>
/// An operation that submits one command to the log. The command declares the required permission and validates its own
/// fields.
/// </summary>
internal sealed class CommandOperation<TRequest, TReply>(ServiceDescriptor service, string name)
    : UnaryOperation<TRequest, TReply>(service, name)
    where TRequest : class, new()
    where TReply : class, new()
{
    /// <summary>Creates the command. It runs before validation, so it must accept any request.</summary>
    public required Func<TRequest, Command> ToCommand { get; init; }

    /// <summary>Returns the client session and request number, if the request has them.</summary>
    public required Func<TRequest, SessionRequest?> Session { get; init; }

    /// <summary>Checks the permissions that a command needs besides that on its target.</summary>
    public Func<TRequest, Command, OperationCall, ValueTask<OperationError?>> Authorize { get; init; } =
        static (_, command, call) => call.CheckExtraPermissionAsync(command);

    /// <summary>Creates the reply from a successful result. By default, the reply is empty.</summary>
    public Func<TRequest, CommandResult, TReply> ToReply { get; init; } = static (_, _) => new TReply();

    /// <summary>
    /// Adds details to the reply by reading the state after the command was applied. Null if the command's result
    /// contains everything that the reply needs.
    /// </summary>
    /// <remarks>
    /// This function can fail if a later command has already removed the resource. The client then receives the reply
    /// of <see cref="ToReply"/> unchanged, because an error would wrongly suggest that its own command had no effect.
    /// </remarks>
    public Func<TRequest, TReply, IStateView, OperationCall, OperationResult<TReply>>? CompleteReply { get; init; }

    /// <summary>
    /// Improves the error message for one error code. If the command fails with <c>Code</c>, then <c>GetMessage</c>
    /// builds the message from the current state.
    /// </summary>
    public (OrdoErrorCode Code, Func<TRequest, IStateView, string> GetMessage)? ExplainError { get; init; }

    public override Permission Permission => ToCommand(new TRequest()).RequiredPermission;

    public override IEnumerable<OrdoErrorCode> AllErrors => base.AllErrors.Append(OrdoErrorCode.StaleFencingToken);

    protected override async ValueTask<OperationResult<TReply>> ExecuteCoreAsync(TRequest request, OperationCall call)
    {
        var command = ToCommand(request);
        if (await AdmitAsync(request, call, command.RequiredPermission, command.TargetName) is { } rejection)
        {
            return rejection;
        }

        if (await Authorize(request, command, call) is { } denial)
        {
            return denial;
        }

        var result = await call.SubmitAsync(command, Session(request));
        if (result.IsError)
        {
            return await ExplainAsync(result.Error, request, call);
        }

        var reply = ToReply(request, result.Value);
        return CompleteReply is null ? reply : await CompleteAsync(request, reply, call);
    }

    protected override bool TryHoldReply(TReply reply, OperationCall call)
    {
        call.Memory?.HoldReply(call.GetReplyBytes(reply));
        return true;
    }

    private ValueTask<OperationResult<TReply>> CompleteAsync(TRequest request, TReply reply, OperationCall call) =>
        call.ReadAfterCommandAsync(state => CompleteReply!(request, reply, state, call).Value ?? reply);

    private async ValueTask<OperationError> ExplainAsync(OperationError error, TRequest request, OperationCall call)
    {
        if (ExplainError is not var (code, getMessage) || code != error.Code)
        {
            return error;
        }

        var message = await call.ReadAgainAsync<string>(state => getMessage(request, state));
        return message.IsError ? error : error with { Message = message.Value };
    }
}

/// <summary>An operation that builds its reply from a single read of the state machine.</summary>
internal sealed class ReadOperation<TRequest, TReply>(ServiceDescriptor service, string name, Permission permission)
    : UnaryOperation<TRequest, TReply>(service, name)
    where TRequest : class
    where TReply : class, IMessage
{
    /// <summary>
    /// Returns the name of the sequence, topic or lock that the request accesses. An empty name means that the caller
    /// needs the operation's permission on all names.
    /// </summary>
    public required Func<TRequest, string> Target { get; init; }

    /// <summary>Creates the reply. It runs on the event loop, so it must be quick.</summary>
    public required Func<TRequest, IStateView, OperationResult<TReply>> Read { get; init; }

    public override Permission Permission => permission;

    protected override async ValueTask<OperationResult<TReply>> ExecuteCoreAsync(TRequest request, OperationCall call)
    {
        var target = Target(request);
        if (await AdmitAsync(request, call, permission, target) is { } rejection)
        {
            return rejection;
        }

        return await call.ReadAsync(permission, target, GetLevel(request), state => Read(request, state));
    }
}

/// <summary>
/// An operation that runs custom code, for example to transfer leadership or to combine reads and commands.
/// </summary>
internal sealed class ActionOperation<TRequest, TReply>(ServiceDescriptor service, string name, Permission permission)
    : UnaryOperation<TRequest, TReply>(service, name)
    where TRequest : class
    where TReply : class
{
    /// <summary>
    /// Returns the name of the sequence, topic or lock that the request accesses. An empty name means that the caller
    /// needs the operation's permission on all names.
    /// </summary>
    public required Func<TRequest, string> Target { get; init; }

    /// <summary>
    /// Runs the operation. At this point, the permission has been checked only against a user list that may be
    /// outdated. <see cref="OperationCall.ReadAsync"/> and <see cref="OperationCall.SubmitAsync"/> check it again.
    /// Before any other action with a side effect, call <see cref="Access.Caller.CatchUpAndCheckPermissionAsync"/>
    /// and <see cref="OperationCall.CheckFenceAsync"/>.
    /// </summary>
    public required Func<TRequest, OperationCall, Task<OperationResult<TReply>>> Run { get; init; }

    public override Permission Permission => permission;

    protected override async ValueTask<OperationResult<TReply>> ExecuteCoreAsync(
        TRequest request,
        OperationCall call
    ) =>
        await AdmitAsync(request, call, permission, Target(request)) is { } rejection
            ? rejection
            : await Run(request, call);
}
