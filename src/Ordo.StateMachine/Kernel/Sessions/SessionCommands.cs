using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Opens a client session. The payload of a success is <see cref="OpenedSession"/>.</summary>
public sealed record CreateSessionCommand : Command
{
    internal static CommandDefinition<CreateSessionCommand> Definition { get; } =
        new(kind: 16, Permission.None, static (_, ref _) => new());

    public override string? Validate() => null;

    public override long EstimateWork(IStateView state) => CommandWork.Simple;

    internal override CommandDefinition GetDefinition() => Definition;
}

/// <summary>Ends a client session and discards its stored responses.</summary>
public sealed record DeleteSessionCommand(ulong SessionId) : Command
{
    internal static CommandDefinition<DeleteSessionCommand> Definition { get; } =
        new(kind: 17, Permission.None, static (_, ref reader) => new(reader.ReadVarUInt64()));

    public override string? Validate() => SessionId == 0 ? "The session ID must be at least 1." : null;

    public override IEnumerable<(string Name, object Value)> DescribeFields() => [("id", (long)SessionId)];

    public override long EstimateWork(IStateView state) => CommandWork.Moderate;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarUInt64(SessionId);
}

/// <summary>Discards the stored responses to the requests below a number. An idle client sends this command.</summary>
public sealed record AcknowledgeResponsesCommand(ulong SessionId, ulong LowestPendingRequestNumber) : Command
{
    internal static CommandDefinition<AcknowledgeResponsesCommand> Definition { get; } =
        new(kind: 18, Permission.None, static (_, ref reader) => new(reader.ReadVarUInt64(), reader.ReadVarUInt64()));

    public override string? Validate() =>
        SessionId == 0 || LowestPendingRequestNumber == 0
            ? "The session ID and the lowest pending request number must both be at least 1."
            : null;

    public override IEnumerable<(string Name, object Value)> DescribeFields() =>
        [("id", (long)SessionId), ("lowestPending", (long)LowestPendingRequestNumber)];

    public override long EstimateWork(IStateView state) => CommandWork.Moderate;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarUInt64(SessionId);
        writer.WriteVarUInt64(LowestPendingRequestNumber);
    }
}

/// <summary>The result of a successful <see cref="CreateSessionCommand"/>.</summary>
/// <param name="SessionId">
/// The ID of the new session. It is the log position of the command that opened the session, so it is never reused.
/// </param>
public sealed record OpenedSession(ulong SessionId) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 3, static (ref reader) => new OpenedSession(reader.ReadVarUInt64()));

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarUInt64(SessionId);
}
