using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A valid command as it is stored in a log entry. The spans refer to the bytes of that entry.</summary>
internal readonly ref struct EncodedCommand
{
    public CommandHeader Header { get; private init; }

    public CommandDefinition Definition { get; private init; }

    /// <summary>
    /// The encoded kind, target name and fields. Unlike the header, these bytes are the same in every retry of a
    /// request.
    /// </summary>
    public ReadOnlySpan<byte> Body { get; private init; }

    /// <inheritdoc cref="Command.TargetName"/>
    public ReadOnlySpan<byte> TargetName { get; private init; }

    /// <summary>The bytes that <see cref="Command.WriteFields"/> wrote.</summary>
    public ReadOnlySpan<byte> Fields { get; private init; }

    /// <summary>
    /// The command object that was decoded during validation. Null if the bytes were validated without decoding.
    /// </summary>
    public Command? Decoded { get; private init; }

    /// <summary>Reads and validates a whole log entry.</summary>
    /// <param name="decoded">The command that an earlier call has decoded from the same bytes, or null.</param>
    /// <returns>False if the entry is malformed, out of range, too long, or unknown to these modules.</returns>
    public static bool TryRead(
        ReadOnlySpan<byte> bytes,
        ModuleSet modules,
        out EncodedCommand command,
        Command? decoded = null
    )
    {
        command = default;
        var reader = new ByteReader(bytes);
        var header = CommandHeader.Read(ref reader);
        var body = bytes[reader.Position..];
        var definition = modules.FindCommand(reader.ReadByte());
        var targetName = reader.ReadLengthPrefixedBytes();
        if (reader.HasFailed || definition is null || bytes.Length > CommandCodec.MaxCommandBytes)
        {
            return false;
        }

        var fields = bytes[reader.Position..];
        var isValid = definition.ValidateInPlace is { } validate
            ? validate(targetName, fields)
            : decoded is not null || TryDecode(definition, targetName, fields, out decoded);

        // A command may raise the feature level beyond what this build supports. Treat
        // such a command as invalid. The member then stops at this entry, even if it could decode all later entries.
        if (!isValid || (decoded is RaiseFeatureLevelCommand raise && raise.TargetLevel > modules.MaxFeatureLevel))
        {
            return false;
        }

        command = new EncodedCommand
        {
            Header = header,
            Definition = definition,
            Body = body,
            TargetName = targetName,
            Fields = fields,
            Decoded = decoded,
        };
        return true;
    }

    public Command ToCommand()
    {
        var reader = new ByteReader(Fields);
        return Decoded ?? Definition.Decode(Encoding.UTF8.GetString(TargetName), ref reader);
    }

    private static bool TryDecode(
        CommandDefinition definition,
        ReadOnlySpan<byte> targetName,
        ReadOnlySpan<byte> fields,
        out Command command
    )
    {
        var name = Encoding.UTF8.GetString(targetName);
        var reader = new ByteReader(fields);
        command = definition.Decode(name, ref reader);

        // Permissions are checked against the target name in the log entry, so the decoded command must have the same
        // name. Without this check, a user could get a cluster-wide command authorized by attaching the name of a
        // resource that the user administers.
        return reader.IsFullyConsumed && command.TargetName == name && command.Validate() is null;
    }
}
