using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Replaces the cluster configuration, unless it has changed since the sender read it.</summary>
/// <remarks>
/// A log backend without a leader, such as etcd, uses this command. Several members can propose a change at the same
/// time there, and the hash ensures that only the first one takes effect. Raft uses a special kind of log entry
/// instead, because it must act on a change before the change is committed.
/// </remarks>
/// <param name="PreviousHash">The hash of the <see cref="OrdoState.EncodedClusterConfiguration"/> to replace.</param>
/// <param name="Configuration">The encoded new configuration.</param>
/// <param name="Record">Describes the change in the audit log, or null if it leaves no record.</param>
public sealed record ChangeConfigurationCommand(
    ulong PreviousHash,
    ReadOnlyMemory<byte> Configuration,
    AuditRecord? Record = null
) : Command
{
    internal static CommandDefinition<ChangeConfigurationCommand> Definition { get; } =
        new(kind: 34, Permission.Admin, static (_, ref reader) =>
            new(reader.ReadUInt64(), reader.ReadLengthPrefixedBytes().ToArray(), AuditRecord.Read(ref reader))
        );

    public override long PayloadSizeBytes => Configuration.Length;

    /// <summary>Creates the command that replaces the current configuration of a state.</summary>
    public static ChangeConfigurationCommand Create(OrdoState state, ReadOnlyMemory<byte> configuration) =>
        new(Hash64.Compute(state.EncodedClusterConfiguration.Span), configuration);

    public override string? Validate() => Configuration.IsEmpty ? "A cluster configuration must not be empty." : null;

    internal override CommandDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteUInt64(PreviousHash);
        writer.WriteLengthPrefixedBytes(Configuration.Span);
        AuditRecord.Write(writer, Record);
    }
}
