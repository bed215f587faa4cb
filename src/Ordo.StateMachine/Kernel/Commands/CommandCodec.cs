using System;
using System.Collections.Generic;
using System.Diagnostics.CodeAnalysis;
using System.Linq;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>
/// Encodes and decodes commands for log entries and peer messages. See <c>docs/internals/formats.md</c>.
/// </summary>
public static class CommandCodec
{
    /// <summary>
    /// The maximum size of an encoded command. Batches, log records and peer frames are sized for it.
    /// </summary>
    /// <remarks>A command can hold 1 MiB of user data and 64 KiB of other fields.</remarks>
    public const int MaxCommandBytes = (1024 + 64) * 1024;

    /// <summary>
    /// The latest valid time, which is the end of the year 9999 in Unix milliseconds. The limit ensures that adding two
    /// times cannot overflow.
    /// </summary>
    public const long MaxUnixTimeMs = 253_402_300_799_999;

    /// <summary>Appends one encoded command.</summary>
    /// <param name="timeMs">The cluster time, in Unix milliseconds, or 0 to let the leader fill in the time.</param>
    /// <param name="wallClockMs">
    /// The member's wall clock, in Unix milliseconds. This method clamps it to the valid range.
    /// </param>
    /// <param name="principal">The sender of the command.</param>
    /// <exception cref="ArgumentException">
    /// The command is invalid or too large. Callers check <see cref="Command.Validate"/> before they submit it.
    /// </exception>
    public static void Encode(
        ByteWriter writer,
        Origin origin,
        long timeMs,
        SessionRequestId? sessionRequestId,
        Command command,
        long wallClockMs = 0,
        Principal principal = default
    )
    {
        ArgumentNullException.ThrowIfNull(writer);
        ArgumentNullException.ThrowIfNull(command);
        wallClockMs = Math.Clamp(wallClockMs, 0, MaxUnixTimeMs);
        var header = new CommandHeader(origin, timeMs, sessionRequestId, wallClockMs, principal, command.Fence);
        if ((header.Validate() ?? command.Validate()) is { } error)
        {
            throw new ArgumentException(error, nameof(command));
        }

        if (command is BatchCommand && sessionRequestId is not null)
        {
            throw new ArgumentException("Only the commands of a batch can have a session.", nameof(sessionRequestId));
        }

        var start = writer.Length;
        header.WriteTo(writer);
        command.WriteTo(writer);
        if (writer.Length - start > MaxCommandBytes)
        {
            throw new ArgumentException(
                $"A command must be at most {MaxCommandBytes} bytes, not {writer.Length - start}.",
                nameof(command)
            );
        }
    }

    /// <summary>Copies a valid encoded command, and replaces the cluster time in the copy.</summary>
    public static byte[] CopyWithClusterTime(ReadOnlySpan<byte> command, long timeMs)
    {
        var reader = new ByteReader(command);
        var header = CommandHeader.Read(ref reader);
        var newHeader = new ByteWriter(reader.Position + (2 * sizeof(long)));
        (header with { ClusterTimeMs = timeMs }).WriteTo(newHeader);
        return [.. newHeader.WrittenSpan, .. command[reader.Position..]];
    }

    /// <summary>
    /// Returns whether the bytes hold exactly one valid command, and the command's header matches
    /// <paramref name="origin"/>.
    /// </summary>
    /// <remarks>
    /// A leader must not append a command that fails this check, because every member stops when it applies a malformed
    /// command.
    /// </remarks>
    /// <param name="notifiesAllMembers">
    /// Whether every member should learn at once that the command is committed.
    /// </param>
    public static bool IsValidCommandFromOrigin(
        Origin origin,
        ReadOnlySpan<byte> bytes,
        ModuleSet modules,
        out bool notifiesAllMembers
    )
    {
        var isValid =
            EncodedCommand.TryRead(bytes, modules, out var header, out var encoded) && header.Origin == origin;
        notifiesAllMembers = isValid && encoded.NotifiesAllMembers(modules);
        return isValid;
    }

    /// <summary>Returns whether an encoded command creates, changes or revokes a user.</summary>
    public static bool ChangesUsers(ReadOnlySpan<byte> command)
    {
        var reader = new ByteReader(command);
        CommandHeader.Read(ref reader);
        return UserCommand.HasKind(reader.ReadByte());
    }

    /// <summary>Returns the <see cref="Command.RequestCount"/> of a valid encoded command.</summary>
    public static int CountRequests(ReadOnlySpan<byte> command)
    {
        var reader = new ByteReader(command);
        CommandHeader.Read(ref reader);
        if (reader.ReadByte() != BatchCommand.Definition.Kind)
        {
            return 1;
        }

        reader.ReadLengthPrefixedBytes(); // The target name.
        return reader.ReadBoundedVarInt32(BatchCommand.MaxItems);
    }

    /// <summary>Returns who sent a valid encoded command, and what sort it is, without decoding its fields.</summary>
    public static (Principal Sender, Permission RequiredPermission, bool IsRenewal) Classify(
        ReadOnlySpan<byte> command,
        ModuleSet modules
    )
    {
        var reader = new ByteReader(command);
        var header = CommandHeader.Read(ref reader);
        var definition = modules.FindCommand(reader.ReadByte())!;
        return (header.Principal, definition.RequiredPermission, definition.IsRenewal);
    }

    /// <summary>Decodes one command. Returns false if it is malformed, out of range, or of an unknown kind.</summary>
    /// <param name="modules">
    /// The modules that define the commands, or null for <see cref="OrdoModules.Default"/>.
    /// </param>
    public static bool TryRead(
        ReadOnlySpan<byte> bytes,
        [NotNullWhen(true)] out CommandEnvelope? envelope,
        ModuleSet? modules = null
    )
    {
        modules ??= OrdoModules.Default;
        if (!EncodedCommand.TryRead(bytes, modules, out var header, out var encoded))
        {
            envelope = null;
            return false;
        }

        var command = encoded.IsBatch
            ? BatchReader.Decode(encoded, modules)
            : encoded.ToCommand() with
            {
                Fence = header.Fence,
            };
        envelope = new CommandEnvelope(
            header.Origin,
            header.ClusterTimeMs,
            header.SessionRequestId,
            command,
            header.WallClockMs,
            header.Principal
        );
        return true;
    }
}

/// <summary>A decoded log entry, which consists of a command and the fields of its header.</summary>
public sealed record CommandEnvelope(
    Origin Origin,
    long ClusterTimeMs,
    SessionRequestId? SessionRequestId,
    Command Command,
    long WallClockMs = 0,
    Principal Principal = default
)
{
    /// <summary>Returns an envelope for each command of a batch, or else only this envelope.</summary>
    public IEnumerable<CommandEnvelope> Unbatch() =>
        Command is BatchCommand batch
            ? batch.Items.Select(item => this with { Command = item.Command, SessionRequestId = item.SessionRequestId })
            : [this];
}
