using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The payload of <see cref="CommandStatus.IdempotencyKeyReused"/>.</summary>
/// <param name="ExpiresAtMs">
/// The cluster time at which the key's retention ends, in Unix milliseconds. The key of a document number stays in use
/// beyond that time, until its register entry is trimmed.
/// </param>
/// <param name="Number">
/// At feature level 1, the first document number that the key received, even if it is void. Otherwise, it is empty.
/// </param>
public sealed record ReusedIdempotencyKey(long ExpiresAtMs, string Number = "") : ResultPayload
{
    internal static ResultDefinition Definition { get; } =
        new(kind: 2, static (ref reader) => new ReusedIdempotencyKey(reader.ReadVarInt64(), reader.ReadString()));

    public CommandResult ToResult() => CommandResult.FromStatus(CommandStatus.IdempotencyKeyReused, this);

    internal override ResultDefinition GetDefinition() => Definition;

    internal override void WriteFields(ByteWriter writer)
    {
        writer.WriteVarInt64(ExpiresAtMs);
        writer.WriteString(Number);
    }
}
