using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The payload of <see cref="CommandStatus.IdempotencyKeyReused"/>.</summary>
/// <param name="ExpiresAtMs">The cluster time at which the key becomes free again, in Unix milliseconds.</param>
public sealed record ReusedIdempotencyKey(long ExpiresAtMs) : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 2, static (ref reader) => new ReusedIdempotencyKey(reader.ReadVarInt64()));

    public CommandResult ToResult() => CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused, this);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer) => writer.WriteVarInt64(ExpiresAtMs);
}
