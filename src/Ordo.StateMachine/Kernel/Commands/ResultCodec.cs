using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Encodes command results. Client sessions store the bytes to answer retries. Each member also hashes the bytes.
/// Members compare their hashes to detect that their states have diverged.
/// </summary>
internal sealed class ResultCodec
{
    public const byte NoPayloadKind = 0;

    private readonly ResultDefinition?[] _definitionsByKind = new ResultDefinition?[byte.MaxValue + 1];

    /// <summary>Adds a type of payload. Several modules may add the same one.</summary>
    /// <exception cref="InvalidOperationException">
    /// The payload's type code is 0, or another payload type already uses that code.
    /// </exception>
    public void Add(ResultDefinition definition)
    {
        if (definition.Kind == NoPayloadKind || (_definitionsByKind[definition.Kind] ?? definition) != definition)
        {
            throw new InvalidOperationException($"The result kind {definition.Kind} is reserved or registered twice.");
        }

        _definitionsByKind[definition.Kind] = definition;
    }

    /// <exception cref="InvalidOperationException">No module has registered the type of the payload.</exception>
    public void Write(ByteWriter writer, in CommandResult result)
    {
        // Results pass through this method to be hashed, so a missing registration is detected on first use. Without
        // the check, the mistake would show only when a session replays the result or a snapshot is loaded.
        if (result.Payload?.GetDefinition() is { } definition && _definitionsByKind[definition.Kind] != definition)
        {
            var name = result.Payload.GetType().Name;
            throw new InvalidOperationException($"No module has registered the result type {name}.");
        }

        result.WriteTo(writer);
    }

    /// <summary>Reads what <see cref="Write"/> wrote. The reader fails if the result is malformed.</summary>
    public CommandResult Read(ref ByteReader reader) => Read(ref reader, isInGroup: false);

    private CommandResult Read(ref ByteReader reader, bool isInGroup)
    {
        var status = (CommandStatus)reader.ReadByte();
        var replay = (ReplaySource)reader.ReadByte();
        var kind = reader.ReadByte();
        var isGroup = kind == GroupResults.Definition.Kind && !isInGroup;
        var payload = isGroup ? ReadGroup(ref reader) : _definitionsByKind[kind]?.Decode(ref reader);
        var isUnknownPayload = payload is null && kind != NoPayloadKind;
        if (status == CommandStatus.None || !Enum.IsDefined(status) || !Enum.IsDefined(replay) || isUnknownPayload)
        {
            reader.MarkFailed();
        }

        return CommandResult.FromStatus(status, payload) with
        {
            Replay = replay,
        };
    }

    private GroupResults ReadGroup(ref ByteReader reader)
    {
        var results = new CommandResult[reader.ReadByte()];
        foreach (ref var result in results.AsSpan())
        {
            result = Read(ref reader, isInGroup: true);
        }

        return new GroupResults(results);
    }
}
