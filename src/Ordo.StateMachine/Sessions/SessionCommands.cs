using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Opens a session; its id is the position of this command and so unique for ever.</summary>
public sealed record OpenSessionCommand : Command
{
    internal override CommandKind Kind => CommandKind.OpenSession;

    public override string? Validate() => null;

    internal override void WriteFields(ByteWriter writer) { }
}

/// <summary>Ends a session and forgets its answers.</summary>
public sealed record CloseSessionCommand(ulong SessionId) : Command
{
    internal override CommandKind Kind => CommandKind.CloseSession;

    public override string? Validate() => SessionId == 0 ? "The session id must be at least 1." : null;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarUInt64(SessionId);
}

/// <summary>The commands on sessions as bytes.</summary>
internal static class SessionCommandReader
{
    /// <summary>The session that is to be closed; 0 where one is opened. The reader fails for any other kind.</summary>
    public static ulong ReadSessionId(CommandKind kind, ref ByteReader reader)
    {
        var sessionId = kind == CommandKind.CloseSession ? reader.ReadVarUInt64() : 0;
        if (
            kind is not (CommandKind.OpenSession or CommandKind.CloseSession)
            || (sessionId == 0 && kind == CommandKind.CloseSession)
        )
        {
            reader.MarkFailed();
        }

        return sessionId;
    }
}
