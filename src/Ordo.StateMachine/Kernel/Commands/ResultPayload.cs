using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The details of a <see cref="CommandResult"/>. Modules define the payloads as immutable records.</summary>
public abstract record ResultPayload
{
    private protected ResultPayload() { }

    internal abstract ResultDefinition GetDefinition();

    /// <summary>
    /// Writes the fields. The state machine hashes these bytes, so equal payloads must produce equal bytes.
    /// </summary>
    internal abstract void WriteFields(ByteWriter writer);
}

/// <summary>Reads the fields that <see cref="ResultPayload.WriteFields"/> wrote. It must not throw.</summary>
internal delegate ResultPayload ResultDecoder(ref ByteReader fields);

/// <summary>Describes one type of result payload, so that stored results of that type can be decoded.</summary>
/// <param name="kind">The byte that identifies the type in stored responses. It must not be 0 or be reused.</param>
/// <param name="decode">Reads the payload.</param>
internal sealed class ResultDefinition(byte kind, ResultDecoder decode)
{
    public byte Kind => kind;

    public ResultDecoder Decode => decode;
}
