using System.Diagnostics.CodeAnalysis;
using Ordo.Protocol.V1;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>
/// An operation that submits one command to the log. The command declares the required permission and validates its own
/// fields.
/// </summary>
internal sealed class CommandOperation<TRequest, TReply> : UnaryOperation<TRequest, TReply>
    where TRequest : class, new()
    where TReply : class, new()
{
    private readonly CommandTranslation<TRequest, TReply>? _translation;

    public CommandOperation() { }

    /// <summary>Takes the validation, the command and the reply from a translation.</summary>
    [SetsRequiredMembers]
    public CommandOperation(CommandTranslation<TRequest, TReply> translation)
    {
        _translation = translation;
        Validate = translation.Validate;
        ToCommand = translation.ToCommand;
    }

    /// <summary>Creates the command. It runs before validation, so it must accept any request.</summary>
    public required Func<TRequest, Command> ToCommand { get; init; }

    /// <summary>Checks the permissions that a command needs besides that on its target.</summary>
    public Func<Command, SessionRequest?, OperationCall, ValueTask<OperationError?>> Authorize { get; init; } =
        static (command, _, call) => call.CheckExtraPermissionAsync(command);

    /// <summary>
    /// Checks the request against the state, in a linearizable read before the command is submitted. Use it for a check
    /// that the state machine cannot make, because the command does not carry that part of the request.
    /// </summary>
    /// <remarks>The state can change between this check and the command.</remarks>
    public Func<TRequest, IStateView, OperationError?>? CheckState { get; init; }

    /// <summary>Creates the reply to a success if there is no translation. By default, it is empty.</summary>
    public Func<TRequest, CommandResult, OperationResult<TReply>> ToReply { get; init; } =
        static (_, _) => new TReply();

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
    /// Checks something outside the cluster after the command has succeeded, and adds any warning to the reply. It
    /// cannot fail the request, because the command has taken effect.
    /// </summary>
    public Func<TRequest, TReply, OperationCall, Task>? AddWarning { get; init; }

    /// <summary>
    /// Submits the command of a unary call and creates the reply. Set it for a call that may keep waiting after its
    /// command has been applied. A streamed request cannot wait, and does not use this function.
    /// </summary>
    public Func<TRequest, Command, OperationCall, Task<OperationResult<TReply>>>? SubmitAndWait { get; init; }

    public override Permission Permission => ToCommand(new TRequest()).RequiredPermission;

    protected override async ValueTask<OperationResult<TReply>> ExecuteCoreAsync(TRequest request, OperationCall call)
    {
        var command = ToCommand(request).WithFence(GetField<Fence>(request, "fence"));
        var session = GetField<SessionRequest>(request, "session");
        if (await CheckRequestAsync(request, call, command.RequiredPermission, command.TargetName) is { } rejection)
        {
            return rejection;
        }

        if (await Authorize(command, session, call) is { } denial)
        {
            return denial;
        }

        if (CheckState is not null && await CheckStateAsync(request, command, call) is { IsError: true } check)
        {
            return check.Error;
        }

        if (SubmitAndWait is not null)
        {
            return await SubmitAndWait(request, command, call);
        }

        var result = await call.SubmitAsync(command, session);
        if (result.IsError)
        {
            return result.Error;
        }

        var reply = _translation?.ToReply(command, result.Value) ?? ToReply(request, result.Value);
        if (CompleteReply is not null && !reply.IsError)
        {
            reply = await CompleteAsync(request, reply.Value, call);
        }

        if (AddWarning is not null && !reply.IsError)
        {
            await AddWarning(request, reply.Value, call);
        }

        return reply;
    }

    protected override bool TryHoldReply(TReply reply, OperationCall call)
    {
        call.Memory?.HoldReply(call.GetReplyBytes(reply));
        return true;
    }

    private ValueTask<OperationResult<bool>> CheckStateAsync(TRequest request, Command command, OperationCall call) =>
        call.ReadAsync<bool>(
            command.RequiredPermission,
            command.TargetName,
            Protocol.V1.ReadLevel.Linearizable,
            state => CheckState!(request, state) is { } error ? error : true
        );

    private ValueTask<OperationResult<TReply>> CompleteAsync(TRequest request, TReply reply, OperationCall call) =>
        call.ReadAfterCommandAsync(state => CompleteReply!(request, reply, state, call).Value ?? reply);
}
