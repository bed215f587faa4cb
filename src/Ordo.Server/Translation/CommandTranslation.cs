using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>
/// How one kind of request becomes a command, and how the command's result becomes the reply. Unary calls, the request
/// stream and the simulator share it.
/// </summary>
internal sealed class CommandTranslation<TRequest, TReply>
    where TReply : class, new()
{
    /// <summary>Returns why a request is invalid, or null. The command validates its own fields.</summary>
    public Func<TRequest, string?>? Validate { get; init; }

    /// <summary>Creates the command. It runs before validation, so it must accept any request.</summary>
    public required Func<TRequest, Command> ToCommand { get; init; }

    /// <summary>Creates the reply from a successful result. By default, the reply is empty.</summary>
    /// <remarks>It does not get the request, because an in-process client may have reused that object.</remarks>
    public Func<Command, CommandResult, TReply> ToReply { get; init; } = static (_, _) => new TReply();
}
