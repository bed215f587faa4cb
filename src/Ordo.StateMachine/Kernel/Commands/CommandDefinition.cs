using System;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Reads the fields that <see cref="Command.WriteFields"/> wrote.</summary>
/// <remarks>
/// A decoder does not need to check ranges, because <see cref="Command.Validate"/> is called on the decoded command. A
/// decoder must not throw, even if the bytes are truncated or malformed.
/// </remarks>
internal delegate TCommand CommandDecoder<out TCommand>(string targetName, ref ByteReader fields)
    where TCommand : Command;

/// <summary>Returns whether an encoded command is complete and valid, without creating a command object.</summary>
internal delegate bool InPlaceValidator(ReadOnlySpan<byte> targetName, ReadOnlySpan<byte> fields);

/// <summary>
/// Describes one kind of command, so that <see cref="OrdoState"/> can decode, validate and authorize it.
/// </summary>
/// <param name="kind">The byte that identifies the command in the log. A kind must never be reused.</param>
/// <param name="requiredPermission">The permission that the sender needs on the command's target name.</param>
internal abstract class CommandDefinition(byte kind, Permission requiredPermission)
{
    public byte Kind => kind;

    public Permission RequiredPermission => requiredPermission;

    /// <summary>The feature level that introduced the command.</summary>
    public int RequiredFeatureLevel { get; init; } = FeatureLevel.Initial;

    /// <summary>
    /// Whether clients of other members may be waiting for the command's events. If so, the leader sends the new commit
    /// index to every member at once. Otherwise, most members learn it from the next message or heartbeat.
    /// </summary>
    public bool NotifiesAllMembers { get; init; }

    /// <summary>Whether the command keeps a lease alive. It may then overtake its sender's other commands.</summary>
    public bool IsRenewal { get; init; }

    /// <summary>
    /// Whether the command may be part of a <see cref="BatchCommand"/>. Such a command must belong to the initial
    /// feature level, and cannot have <see cref="Command.ExtraPermissions"/>. A member does not look inside a batch
    /// when it decides to raise the level, or when it checks extra permissions before proposing a command.
    /// </summary>
    public bool IsBatchable { get; init; }

    /// <summary>
    /// A function that validates the encoded bytes directly, or null. Only the most frequent commands set this
    /// property, to avoid allocating a command object. The module executes those commands with an
    /// <see cref="EncodedCommandHandler"/>.
    /// </summary>
    public InPlaceValidator? ValidateInPlace { get; init; }

    public abstract Command Decode(string targetName, ref ByteReader fields);
}

/// <inheritdoc/>
internal sealed class CommandDefinition<TCommand>(
    byte kind,
    Permission requiredPermission,
    CommandDecoder<TCommand> decode
) : CommandDefinition(kind, requiredPermission)
    where TCommand : Command
{
    public override Command Decode(string targetName, ref ByteReader fields) => decode(targetName, ref fields);
}
