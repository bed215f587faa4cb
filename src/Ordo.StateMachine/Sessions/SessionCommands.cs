using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Opens a session; its id is the position of this command and so unique for ever.</summary>
public sealed record OpenSessionCommand : Command
{
    internal override CommandKind Kind => CommandKind.OpenSession;

    public override string? Check() => null;

    internal override void WriteFields(ByteWriter writer) { }
}

/// <summary>Ends a session and forgets its answers.</summary>
public sealed record CloseSessionCommand(ulong Id) : Command
{
    internal override CommandKind Kind => CommandKind.CloseSession;

    public override string? Check() => Id == 0 ? "The session id must be at least 1." : null;

    internal override void WriteFields(ByteWriter writer) => writer.Var(Id);
}

/// <summary>The commands on sessions as bytes.</summary>
internal static class SessionCommands
{
    /// <summary>The session that is to be closed; 0 where one is opened. The reader fails for any other kind.</summary>
    public static ulong Read(CommandKind kind, ref ByteReader reader)
    {
        var closed = kind == CommandKind.CloseSession ? reader.Var() : 0;
        if (
            kind is not (CommandKind.OpenSession or CommandKind.CloseSession)
            || (closed == 0 && kind == CommandKind.CloseSession)
        )
        {
            reader.Fail();
        }

        return closed;
    }
}
