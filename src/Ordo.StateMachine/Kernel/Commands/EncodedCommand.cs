using System;
using System.Text;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>A command as it is stored in a log entry. The spans refer to the bytes of that entry.</summary>
internal readonly ref struct EncodedCommand
{
    public SessionRequestId? SessionRequestId { get; private init; }

    public CommandFence? Fence { get; private init; }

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

    /// <summary>The command object that was decoded during validation, or null if validation needed none.</summary>
    public Command? Decoded { get; init; }

    /// <summary>For a batch, the <see cref="Decoded"/> value of each of its commands.</summary>
    public Command?[]? DecodedItems { get; private init; }

    public bool IsBatch => Definition == BatchCommand.Definition;

    /// <summary>Reads and validates a whole log entry.</summary>
    /// <returns>False if the entry is malformed, out of range, too long, or unknown to these modules.</returns>
    public static bool TryRead(
        ReadOnlySpan<byte> bytes,
        ModuleSet modules,
        out CommandHeader header,
        out EncodedCommand command
    )
    {
        var reader = new ByteReader(bytes);
        header = CommandHeader.Read(ref reader);
        var body = reader.ReadBytes(reader.RemainingBytes);
        if (
            !TrySplit(body, header.SessionRequestId, header.Fence, modules, out command)
            || bytes.Length > CommandCodec.MaxCommandBytes
        )
        {
            return false;
        }

        Command? decoded = null;
        Command?[]? items = null;
        var isValid = command.IsBatch
            ? BatchReader.IsValid(command, modules, out items)
            : command.HasValidFields(modules, out decoded);
        command = command with { Decoded = decoded, DecodedItems = items };
        return isValid;
    }

    /// <summary>Finds the kind, target name and fields in a body. It does not validate the last two.</summary>
    /// <returns>False if the body is empty or truncated, or if its kind is unknown.</returns>
    public static bool TrySplit(
        ReadOnlySpan<byte> body,
        SessionRequestId? sessionRequestId,
        CommandFence? fence,
        ModuleSet modules,
        out EncodedCommand command
    )
    {
        var reader = new ByteReader(body);
        var definition = modules.FindCommand(reader.ReadByte());
        command = new EncodedCommand
        {
            SessionRequestId = sessionRequestId,
            Fence = fence,
            Definition = definition!,
            Body = body,
            TargetName = reader.ReadLengthPrefixedBytes(),
            Fields = body[reader.Position..],
        };
        return definition is not null && !reader.HasFailed;
    }

    /// <summary>Validates a command that is not a batch.</summary>
    /// <param name="decoded">The command, if validation had to decode it.</param>
    public bool HasValidFields(ModuleSet modules, out Command? decoded)
    {
        decoded = null;
        if (Definition.ValidateInPlace is { } validate)
        {
            return validate(TargetName, Fields);
        }

        var name = Encoding.UTF8.GetString(TargetName);
        var reader = new ByteReader(Fields);
        decoded = Definition.Decode(name, ref reader);

        // A command may raise the feature level beyond what this build supports. Treat such a command as invalid. The
        // member then stops at this entry, even if it could decode all later entries.
        if (decoded is RaiseFeatureLevelCommand raise && raise.TargetLevel > modules.MaxFeatureLevel)
        {
            return false;
        }

        // Permissions are checked against the target name in the log entry, so the decoded command must have the same
        // name. Without this check, a user could get a cluster-wide command authorized by attaching the name of a
        // resource that the user administers.
        return reader.IsFullyConsumed && decoded.TargetName == name && decoded.Validate() is null;
    }

    /// <inheritdoc cref="CommandDefinition.NotifiesAllMembers"/>
    public bool NotifiesAllMembers(ModuleSet modules) =>
        IsBatch ? BatchReader.NotifiesAllMembers(this, modules) : Definition.NotifiesAllMembers;

    /// <summary>Decodes a valid command that is not a batch.</summary>
    public Command ToCommand()
    {
        var reader = new ByteReader(Fields);
        return Decoded ?? Definition.Decode(Encoding.UTF8.GetString(TargetName), ref reader);
    }
}
