using System;
using System.Diagnostics.CodeAnalysis;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>Commands ↔ bytes, as they stand in log entries and peer messages (docs/FORMATS.md).</summary>
public static class CommandCodec
{
    /// <summary>
    /// The longest encoded command (INVARIANTS, Limits). Batches, log records and peer frames are sized after it.
    /// </summary>
    public const int MaxCommandBytes = 1 << 20;

    /// <summary>
    /// The latest time stamp: the end of the year 9999, in unix milliseconds. Sums of times stay far from overflow.
    /// </summary>
    public const long MaxUnixTimeMs = 253_402_300_799_999;

    /// <summary>
    /// Appends one encoded command. One outside its limits throws; faces ask <see cref="Command.Validate"/> before.
    /// </summary>
    /// <param name="wallClockMs">The member's wall clock, in Unix milliseconds. It is clamped to the valid range.</param>
    /// <param name="principal">The sender of the command.</param>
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
        long? wallClock =
            command.RequiredFeatureLevel > FeatureLevel.Initial ? Math.Clamp(wallClockMs, 0, MaxUnixTimeMs) : null;
        var header = new CommandHeader(origin, timeMs, sessionRequestId, wallClock, principal);
        if ((header.Validate() ?? command.Validate()) is { } error)
        {
            throw new ArgumentException(error, nameof(command));
        }

        var start = writer.Length;
        header.WriteTo(writer);
        command.WriteTo(writer);
        if (writer.Length - start > MaxCommandBytes)
        {
            throw new ArgumentException($"A command is at most {MaxCommandBytes} bytes.", nameof(command));
        }
    }

    /// <summary>A copy of a valid encoded command that carries another time.</summary>
    public static byte[] CopyWithClusterTime(ReadOnlySpan<byte> command, long timeMs)
    {
        var reader = new ByteReader(command);
        var header = CommandHeader.Read(ref reader);
        var writer = new ByteWriter(command.Length + sizeof(long));
        (header with { ClusterTimeMs = timeMs }).WriteTo(writer);
        writer.WriteBytes(command[reader.Position..]);
        return writer.ToArray();
    }

    /// <summary>
    /// Whether the bytes are one valid command of this origin. Nothing else is ordered: no member could apply it.
    /// </summary>
    /// <param name="wakesReaders">Whether somebody may wait for what it changes: a reader of a topic.</param>
    public static bool IsValidCommandFromOrigin(Origin origin, ReadOnlySpan<byte> bytes, out bool wakesReaders)
    {
        var isValid = EncodedCommand.TryRead(bytes, out var encoded) && encoded.Header.Origin == origin;
        wakesReaders = encoded.Kind == CommandKind.Publish;
        return isValid;
    }

    /// <summary>Returns whether an encoded command creates, changes or revokes a user.</summary>
    public static bool ChangesUsers(ReadOnlySpan<byte> command)
    {
        var reader = new ByteReader(command);
        CommandHeader.Read(ref reader);
        return (CommandKind)reader.ReadByte() == CommandKind.SetAccess;
    }

    /// <summary>
    /// Reads one encoded command. False when anything in it is malformed, outside its limits or left over.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, [NotNullWhen(true)] out CommandEnvelope? envelope)
    {
        if (!EncodedCommand.TryRead(bytes, out var encoded))
        {
            envelope = null;
            return false;
        }

        envelope = new CommandEnvelope(
            encoded.Header.Origin,
            encoded.Header.ClusterTimeMs,
            encoded.Header.SessionRequestId,
            encoded.ToCommand(),
            encoded.Header.WallClockMs.GetValueOrDefault(),
            encoded.Header.Principal
        );
        return true;
    }
}

/// <summary>One entry of the order in readable form. The time is the proposer's clock in unix milliseconds.</summary>
public sealed record CommandEnvelope(
    Origin Origin,
    long ClusterTimeMs,
    SessionRequestId? SessionRequestId,
    Command Command,
    long WallClockMs = 0,
    Principal Principal = default
);
